import { basename } from 'node:path';
import { messageOf } from '../lib/errors.ts';
import type { Command, CommandIo } from './command.ts';
import { CONNECTION_OPTIONS } from './connection/connection-options.ts';
import type { LiveCluster } from './connection/live-cluster.ts';
import { type SetUp, withSetUpCluster } from './files/set-up.ts';
import { describeOptions, parseOptions } from './option-table.ts';
import type { LoadedCluster, PlanOptions } from './plan/cluster-source.ts';
import {
  clusterSource,
  PLANNED_CLUSTER_OPTIONS,
  readLiveCluster,
  readSnapshot,
  withSetUp,
} from './plan/cluster-source.ts';
import { readPlanOptions } from './plan/explained-plan.ts';
import { examineInBackground, examineRecorded } from './ui/guest-examinations.ts';
import { createPlanFeed, explainForUi, REFRESH_MS } from './ui/plan-feed.ts';
import { portOf, serveUi, UI_OPTIONS, type UiOptionValues } from './ui/serve-ui.ts';

const OPTIONS = { ...PLANNED_CLUSTER_OPTIONS, ...UI_OPTIONS } as const;

export const ui: Command = {
  help: `Usage: cslb ui [OPTIONS]
       cslb ui --snapshot FILE [OPTIONS]

Shows a cluster in a browser: the load of each node, which migrations a policy asks for, and why every other guest stays. The
web UI is read-only, and only you can open it. With the operator, use \`kubectl cslb ui\`.

Options:
${describeOptions(OPTIONS)}

A live cluster, which is read every 30 seconds:
${describeOptions(CONNECTION_OPTIONS)}

Examples:
  cslb ui
  cslb ui --proxmox-node pve1.example --token-id 'cslb@pve!operator' --ca-file pve-root-ca.pem
  cslb ui --snapshot lab.json --strategy Optimize
`,
  options: { ...OPTIONS, ...CONNECTION_OPTIONS },
  async run(args, io) {
    const { values } = parseOptions(args, { ...OPTIONS, ...CONNECTION_OPTIONS });
    const source = await clusterSource('ui', values, io);
    const { snapshot } = source;
    const page = { ...values, port: portOf(values) };
    const planOptions = await readPlanOptions(values, io);
    if (snapshot === undefined) {
      await withSetUpCluster(source, io, (cluster) => showLive(cluster, source, planOptions, page, io));
    } else {
      const never = new AbortController().signal;
      const recorded = withSetUp(await readSnapshot(snapshot, io), source);
      const plan = await explainForUi(recorded, planOptions, never, await examineRecorded(recorded));
      await serveUi(createPlanFeed(`Recorded in ${basename(snapshot)}`, plan), page, io);
    }
    return 0;
  },
};

/** Serves the web UI for a live cluster, and refreshes the plan until the command ends. */
async function showLive(
  cluster: LiveCluster,
  setUp: SetUp,
  planOptions: PlanOptions,
  page: UiOptionValues,
  io: CommandIo,
): Promise<void> {
  const lifetime = new AbortController();
  const first = await readLiveCluster(cluster, lifetime.signal);
  const examinationsOf = examineInBackground(first);
  const explain = (loaded: LoadedCluster) =>
    explainForUi(withSetUp(loaded, setUp), planOptions, lifetime.signal, examinationsOf(loaded));
  const feed = createPlanFeed(`Proxmox VE ${cluster.probe.version}`, await explain(first));
  cluster.endProgress();
  const follow = async () => {
    while (!lifetime.signal.aborted) {
      await io.clock.sleep(REFRESH_MS, lifetime.signal);
      try {
        feed.show(await explain(await readLiveCluster(cluster, lifetime.signal)));
      } catch (error) {
        if (!lifetime.signal.aborted) feed.fail(messageOf(error), io.clock.now());
      }
    }
  };
  const following = follow().catch(() => undefined);
  try {
    await serveUi(feed, page, io);
  } finally {
    lifetime.abort();
    await following;
  }
}

import { basename } from 'node:path';
import { messageOf } from '../lib/errors.ts';
import { logIfUnexpected } from '../lib/logger.ts';
import { MISSING_HISTORY } from '../migrations/plan/history-source.ts';
import { createCommitmentStore } from '../proxmox/loads/commitment-store.ts';
import type { Command, CommandIo } from './command.ts';
import {
  clusterSource,
  PLANNED_CLUSTER_OPTIONS,
  readPolicyOptions,
  withPolicy,
} from './connection/cluster-source.ts';
import { CONNECTION_OPTIONS } from './connection/connection-options.ts';
import type { LiveCluster } from './connection/live-cluster.ts';
import { type LoadedCluster, readLiveCluster, readSnapshot } from './connection/loaded-cluster.ts';
import { withSetUpCluster } from './files/set-up.ts';
import { parseOptions } from './option-table.ts';
import { loggerFor } from './terminal/terminal-logger.ts';
import {
  createPlanFeed,
  examineInBackground,
  examineRecorded,
  planPage,
  REFRESH_MS,
} from './ui/plan-feed.ts';
import { portOf, serveUi, UI_OPTIONS, type UiOptionValues } from './ui/serve-ui.ts';

const OPTIONS = { ...PLANNED_CLUSTER_OPTIONS, ...UI_OPTIONS } as const;

export const ui: Command = {
  help: {
    usage: ['cslb ui [OPTIONS]', 'cslb ui --snapshot FILE [OPTIONS]'],
    body: [
      'Shows a cluster in a browser: the load of each node, which migrations a policy asks for, and why ' +
        'every other guest stays. The web UI is read-only, and only you can open it. With the operator, ' +
        'use `kubectl cslb ui`.',
      { title: 'Options', options: OPTIONS },
      { title: 'A live cluster, which is read every 30 seconds', options: CONNECTION_OPTIONS },
    ],
    examples: [
      'cslb ui',
      "cslb ui --proxmox-node pve1.example --token-id 'cslb@pve!operator' --ca-file pve-root-ca.pem",
      'cslb ui --snapshot lab.json --strategy Optimize',
    ],
  },
  options: { ...OPTIONS, ...CONNECTION_OPTIONS },
  async run(args, io) {
    const { values } = parseOptions(args, { ...OPTIONS, ...CONNECTION_OPTIONS });
    const source = await clusterSource('ui', values, io);
    const { snapshot } = source;
    const page = { ...values, port: portOf(values) };
    const options = await readPolicyOptions(values, io);
    const governed = (cluster: LoadedCluster) => withPolicy(cluster, source, options);
    if (snapshot === undefined) {
      await withSetUpCluster(source, io, (cluster) => showLive(cluster, governed, page, io));
    } else {
      const recorded = governed(await readSnapshot(snapshot, io));
      const plan = await planPage(recorded, await examineRecorded(recorded));
      await serveUi(createPlanFeed(`Recorded in ${basename(snapshot)}`, plan), page, io);
    }
    return 0;
  },
};

/** Serves the web UI for a live cluster, and refreshes the plan until the command ends. */
async function showLive(
  cluster: LiveCluster,
  governed: (cluster: LoadedCluster) => LoadedCluster,
  page: UiOptionValues,
  io: CommandIo,
): Promise<void> {
  const lifetime = new AbortController();
  const logger = loggerFor(io);
  // The view reads the cluster twice a minute, which is too often for every guest's history.
  const missingHistory = cluster.missingHistory ?? MISSING_HISTORY.view;
  const room = createCommitmentStore();
  const read = () => readLiveCluster({ ...cluster, missingHistory }, io, lifetime.signal, room);
  const first = await read();
  const examinationsOf = examineInBackground(first);
  // The first finder remembers the guests' addresses.
  const { findOwnGuests } = first;
  const explain = (loaded: LoadedCluster) =>
    planPage(governed({ ...loaded, findOwnGuests }), examinationsOf(loaded));
  const feed = createPlanFeed(`Proxmox VE ${cluster.probe.version}`, await explain(first));
  cluster.endProgress();
  const follow = async () => {
    while (!lifetime.signal.aborted) {
      await io.clock.sleep(REFRESH_MS, lifetime.signal);
      try {
        feed.show(await explain(await read()));
      } catch (error) {
        if (lifetime.signal.aborted) return;
        logIfUnexpected(logger, error);
        feed.fail(messageOf(error), io.clock.now());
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

import type { ClusterIdentity } from '../../../simulator/access/certificates.ts';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { runCommandLine } from '../../../src/commands/command-line.ts';
import { KUBECTL_COMMANDS, KUBECTL_CSLB } from '../../../src/commands/kubectl/kubectl-commands.ts';
import type { ResourceKind } from '../../../src/kubernetes/client/resource-kind.ts';
import { NEVER_ABORTED } from '../../../src/lib/abort.ts';
import {
  BALANCE_POLICIES,
  NODE_MAINTENANCES,
  PVE_CLUSTERS,
  SECRETS,
  type StoredCluster,
  type StoredMaintenance,
  type StoredPolicy,
} from '../../../src/resources/kinds.ts';
import { recordedIo } from '../commands/command-io.ts';
import { withAdmission } from '../kubernetes/admission.ts';
import { createFakeApiClient } from '../kubernetes/fake-api-client.ts';
import { serveApiClient } from '../kubernetes/fake-api-server.ts';
import { MAINTAINER_TOKEN } from '../lab/balance-scenario.ts';
import {
  balancePolicy,
  CREDENTIALS_TYPE,
  nodeMaintenance,
  type PolicySpec,
  pveCluster,
} from '../lab/lab-objects.ts';
import { commandClock } from '../virtual-time/command-clock.ts';
import type { OperatorRun } from '../virtual-time/operator-run.ts';
import { MONDAY_NOON, openOperatorWorld } from '../virtual-time/operator-world.ts';

export const NAMESPACE = 'proxmox';

/** A command that waits sleeps at least this long, so that it sends fewer requests. */
const MIN_WAIT_MS = 16_000;
const MAX_COMMAND_MS = 2 * 3_600_000;

export type SimulatedSite = Awaited<ReturnType<typeof openSite>>;
export type AdviceWorld = Awaited<ReturnType<typeof openAdviceWorld>>;

/** Starts a simulated cluster in virtual time. */
export async function openSite(scenario: ScenarioDocument) {
  const world = await openOperatorWorld({ scenario, startTime: MONDAY_NOON });
  let current = world.simulator;
  return {
    ...world,
    simulator: () => current,
    /** Starts the cluster anew on its port, with other certificates. */
    async restartWith(changes: Partial<ClusterIdentity>): Promise<void> {
      await current.stop();
      current = await world.addSimulator({
        port: current.port,
        identity: { ...current.identity, ...changes },
      });
    },
  };
}

/**
 * Opens a site and an API server in memory, with the PveCluster `lab` and a Secret like that of `kubectl cslb init`.
 * @param hasElection Whether the operator acts only while it holds a Lease.
 */
export async function openAdviceWorld(scenario: ScenarioDocument, hasElection = false) {
  const site = await openSite(scenario);
  const { clock } = site;
  const api = createFakeApiClient();
  const user = withAdmission(api, clock);
  let operator: OperatorRun | undefined;
  const named = (name: string) => ({ name, namespace: NAMESPACE });
  const patch = (kind: ResourceKind, name: string, changes: object) =>
    user.patch(kind, named(name), changes, NEVER_ABORTED);

  /** Sets keys of the Secret, and removes those that are null. */
  function editSecret(keys: Readonly<Record<string, string | null>>) {
    const encoded = Object.entries(keys).map(([key, text]) => [key, text === null ? null : btoa(text)]);
    return patch(SECRETS, 'lab-pve', { data: Object.fromEntries(encoded) });
  }

  function createSecret(type = CREDENTIALS_TYPE) {
    const { url, caCertificate } = site.simulator();
    api.put({ apiVersion: 'v1', kind: 'Secret', metadata: named('lab-pve'), type });
    const { id: tokenId, secret: tokenSecret } = MAINTAINER_TOKEN;
    return editSecret({ tokenId, tokenSecret, endpoints: url, 'ca.crt': caCertificate });
  }

  function addCluster(name: string) {
    const spec = { probeInterval: '1m', credentialsSecretRef: { name: 'lab-pve' }, tls: {} };
    return user.create(PVE_CLUSTERS, pveCluster(named(name), site.simulator().url, spec), NEVER_ABORTED);
  }

  function startOperator(): void {
    const election = { lease: named('pve-cslb-operator'), identity: `operator-${clock.now()}` };
    operator = site.addOperator({ client: api, namespace: NAMESPACE, ...(hasElection && { election }) });
  }

  function pass(milliseconds: number, done = () => false): Promise<boolean> {
    return site.pass(milliseconds, () => {
      if (hasElection && operator?.ended()) startOperator();
      return done();
    });
  }

  await createSecret();
  await addCluster('lab');
  return {
    ...site,
    ...{ api, patch, editSecret, createSecret, addCluster },
    addPolicy: (spec: PolicySpec = {}, name = 'lab') =>
      user.create(
        BALANCE_POLICIES,
        balancePolicy(named(name), { cluster: 'lab', interval: '1m', ...spec }),
        NEVER_ABORTED,
      ),
    addMaintenance: (spec: object = {}, name = 'kernel') =>
      user.create(NODE_MAINTENANCES, nodeMaintenance(named(name), spec), NEVER_ABORTED),
    remove: (kind: ResourceKind, name: string) => user.delete(kind, named(name), NEVER_ABORTED),
    read: ({ kind }: ResourceKind, name: string) =>
      api.read<StoredCluster | StoredPolicy | StoredMaintenance>(kind, `${NAMESPACE}/${name}`),

    startOperator,
    killOperator: () => operator?.kill(),
    /** Advances time like the site. An operator that ends is started again, as a Deployment would do. */
    pass,

    /** Runs `kubectl cslb` in a terminal whose user agrees to every question. Time passes while it waits. */
    async kubectlCslb(args: readonly string[]) {
      const server = await serveApiClient(user);
      const env = { KUBECONFIG: server.kubeconfig };
      const endsAt = clock.now() + MAX_COMMAND_MS;
      async function wait(milliseconds: number): Promise<void> {
        if (clock.now() > endsAt) throw new Error(`It never ends:\n${io.written.stdout}`);
        await pass(Math.max(milliseconds, MIN_WAIT_MS));
      }
      const io = recordedIo({ env, secret: 'y', clock: commandClock(clock, wait) });
      const code = await runCommandLine(args, io, KUBECTL_COMMANDS, KUBECTL_CSLB);
      await server.close();
      return { code, ...io.written };
    },

    async close(): Promise<void> {
      operator?.kill();
      await site.close();
    },
  };
}

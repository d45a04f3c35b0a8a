import { BALANCE_POLICIES, PVE_CLUSTERS, SECRETS } from '../../../src/resources/kinds.ts';
import { AUDITOR_TOKEN, MAINTAINER_TOKEN, OPERATOR_TOKEN } from '../lab/balance-scenario.ts';
import { proxmoxDocument } from '../scenarios/proxmox-document.ts';
import type { AdviceWorld } from './advice-world.ts';
import { atStart, TWO_HOT_NODES } from './clusters.ts';
import { operatorSituation } from './operator-situation.ts';

/** A PveCluster with a policy that has one migration to make. */
export const OF_CLUSTER = { policy: {}, shownBy: [PVE_CLUSTERS, 'lab'] } as const;

const tokenKeys = ({ id, secret }: typeof OPERATOR_TOKEN) => ({ tokenId: id, tokenSecret: secret });

async function pointAt(world: AdviceWorld, { url, caCertificate }: ReturnType<AdviceWorld['simulator']>) {
  await world.editSecret({ endpoints: url, 'ca.crt': caCertificate });
  await world.patch(PVE_CLUSTERS, 'lab', { spec: { endpoints: [url] } });
}

async function createPolicyAgain(world: AdviceWorld, cluster: string): Promise<void> {
  await world.remove(BALANCE_POLICIES, 'lab');
  await world.pass(1_000);
  await world.addPolicy({ cluster });
}

export const closedPort = operatorSituation(
  'a PveCluster whose endpoint refuses connections',
  { ...OF_CLUSTER, prepare: ({ simulator }) => simulator().setReachable(false) },
  {
    'once pveproxy runs'(user, { simulator }) {
      user.reads(/that pveproxy runs/);
      return simulator().setReachable(true);
    },
  },
);

const LOST_QUORUM = atStart({ nodeOffline: 'pve3' }, { nodeOffline: 'pve4' });

function bringNodesBack(user: { reads(pattern: RegExp): string }, { simulator }: AdviceWorld): void {
  user.reads(/bring its nodes back/i);
  for (const node of ['pve3', 'pve4']) simulator().control.setNodeOnline(node);
}

export const lostQuorum = operatorSituation(
  'a PveCluster without quorum',
  { ...OF_CLUSTER, proxmox: LOST_QUORUM },
  { 'once its nodes are back': bringNodesBack },
);

export const policyWithoutQuorum = operatorSituation(
  'a policy whose PveCluster has no quorum',
  { policy: {}, proxmox: LOST_QUORUM },
  { 'once its nodes are back': bringNodesBack },
);

export const missingSecret = operatorSituation(
  'a PveCluster without its Secret',
  { ...OF_CLUSTER, prepare: ({ remove }) => remove(SECRETS, 'lab-pve') },
  {
    'once that is created'(user, { createSecret }) {
      user.reads(/no Secret 'lab-pve' in namespace 'proxmox': create it/);
      return createSecret();
    },
  },
);

export const opaqueSecret = operatorSituation(
  'a PveCluster whose Secret has the wrong type',
  { ...OF_CLUSTER, prepare: ({ createSecret }) => createSecret('Opaque') },
  {
    'with the named type': (user, { createSecret }) =>
      createSecret(user.reads(/recreate it with --type=([\w./-]*\w)/)),
  },
);

export const unlistedEndpoint = operatorSituation(
  'a PveCluster whose Secret does not list its endpoint',
  { ...OF_CLUSTER, prepare: ({ editSecret }) => editSecret({ endpoints: 'https://127.0.0.1:1' }) },
  {
    'once it is added there': (user, { editSecret }) =>
      editSecret({
        endpoints: user.reads(/sent to '(\S+)', its key `endpoints` does not list it: add it there/),
      }),
  },
);

export const wrongTokenSecret = operatorSituation(
  'a PveCluster with a wrong token secret',
  { ...OF_CLUSTER, prepare: ({ editSecret }) => editSecret({ tokenSecret: OPERATOR_TOKEN.secret }) },
  {
    'once the secret is right'(user, { editSecret }) {
      user.reads(/that the secret is right/);
      return editSecret(tokenKeys(MAINTAINER_TOKEN));
    },
  },
);

export const disabledUser = operatorSituation(
  'a PveCluster whose user is disabled',
  { ...OF_CLUSTER, proxmox: atStart({ disableUser: 'balancer@pve' }) },
  {
    'once the user is enabled': (user, _, { setUserEnabled }) =>
      setUserEnabled(user.reads(/API token (\S+)!.* are enabled/), true),
  },
);

export const readOnlyToken = operatorSituation(
  'a PveCluster whose token may not migrate',
  { ...OF_CLUSTER, prepare: ({ editSecret }) => editSecret(tokenKeys(AUDITOR_TOKEN)) },
  { 'with the named privileges': (user) => user.grantsPrivileges() },
);

export const missingCluster = operatorSituation(
  'a policy that names no existing PveCluster',
  { policy: { cluster: 'home' }, prepare: ({ remove }) => remove(PVE_CLUSTERS, 'lab') },
  {
    'once that is created': (user, { addCluster }) =>
      addCluster(user.reads(/no PveCluster '(\w+)'.* create that PveCluster/)),
    async 'once it is created again for another'(user, world) {
      user.reads(/create the policy again with the right spec\.clusterRef/);
      await world.addCluster('lab');
      await createPolicyAgain(world, 'lab');
    },
  },
);

export const duplicateCluster = operatorSituation(
  'a policy of a second PveCluster for the same cluster',
  {
    async provoke(world) {
      await world.pass(2_000);
      await world.addCluster('twin');
      await world.addPolicy({ cluster: 'twin' });
    },
    shownBy: [PVE_CLUSTERS, 'twin'],
  },
  {
    async 'once it is created again for the older PveCluster'(user, world) {
      await createPolicyAgain(world, user.reads(/older PveCluster 'proxmox\/(\w+)'.* create .* again/));
      await world.remove(PVE_CLUSTERS, 'twin');
    },
    async 'once the older PveCluster is deleted'(user, world) {
      await world.remove(PVE_CLUSTERS, user.reads(/To use 'twin', delete 'proxmox\/(\w+)'/));
    },
  },
);

export const changedCluster = operatorSituation(
  'a policy whose PveCluster was pointed elsewhere during a migration',
  {
    proxmox: { ...TWO_HOT_NODES, migrationBandwidth: '64Mi' },
    policy: { migration: { concurrency: { total: 1 } } },
    async provoke(world) {
      await world.pass(5_000);
      await pointAt(world, await world.addSimulator({ scenario: proxmoxDocument('other') }));
    },
    withinMinutes: 3,
  },
  {
    'once it points back'(user, world) {
      user.reads(/If the endpoints are wrong, correct them/);
      return pointAt(world, world.simulator());
    },
  },
);

export const rotatedCa = operatorSituation(
  'a policy whose cluster has got a CA with a new key',
  {
    proxmox: { ...TWO_HOT_NODES, migrationBandwidth: '64Mi' },
    policy: { migration: { concurrency: { total: 1 } } },
    async provoke(world, control) {
      await world.pass(5_000);
      await world.editSecret({ 'ca.crt': await control.rotateCa() });
    },
    withinMinutes: 4,
  },
  { 'once it is confirmed as the same cluster': (user) => user.runs('same-cluster') },
);

import { type ConditionUpdate, initialConditions } from '../../../src/api/condition-updates.ts';
import { type ErrorCode, OperatorError } from '../../../src/lib/errors.ts';
import {
  CLUSTER_CONDITION_TYPES,
  clusterProblemOf,
  failedProbeConditions,
  probedConditions,
  type Warnings,
} from '../../../src/operator/controllers/pve-cluster/cluster-conditions.ts';
import type { ClusterProbe } from '../../../src/proxmox/access/probe.ts';
import type { ArgoCdHealth } from '../third-party/argo-cd-health.ts';
import type { KStatus } from '../third-party/kstatus.ts';

const PROBE: ClusterProbe = {
  version: '9.1.2',
  identity: 'lab AA:BB',
  identityProven: true,
  quorate: true,
  nodes: { total: 3, online: 3 },
  offlineNodes: [],
  bootTimes: new Map(),
  guests: { total: 9, running: 8 },
  missingPrivileges: [],
  proxmoxTime: 0,
};

function probed(changes: Partial<ClusterProbe>, older?: string, warnings: Partial<Warnings> = {}) {
  const probe = { ...PROBE, ...changes };
  return probedConditions(probe, clusterProblemOf('lab', probe, older), {
    unverified: false,
    unbound: undefined,
    ...warnings,
  });
}

function failed(code: ErrorCode): readonly ConditionUpdate[] {
  return failedProbeConditions(new OperatorError(code, 'It is so.'), false);
}

/** The health that kstatus and Argo CD report for a PveCluster in each situation. */
export const CLUSTER_SITUATIONS: readonly (readonly [
  string,
  readonly ConditionUpdate[],
  { readonly kstatus: KStatus; readonly argoCd: ArgoCdHealth },
])[] = [
  [
    'not probed yet',
    initialConditions('Nothing is known yet.', CLUSTER_CONDITION_TYPES),
    { kstatus: 'InProgress', argoCd: 'Progressing' },
  ],
  ['ready', probed({}), { kstatus: 'Current', argoCd: 'Healthy' }],
  [
    'ready without verification',
    probed({}, undefined, { unverified: true }),
    { kstatus: 'Current', argoCd: 'Healthy' },
  ],
  [
    'ready with a Secret that names no certificates',
    probed({}, undefined, { unbound: 'It names none.' }),
    { kstatus: 'Current', argoCd: 'Healthy' },
  ],
  [
    'lacking a privilege',
    probed({ missingPrivileges: ['VM.Migrate on /vms'] }),
    { kstatus: 'Failed', argoCd: 'Degraded' },
  ],
  ['a duplicate', probed({}, 'older'), { kstatus: 'Failed', argoCd: 'Degraded' }],
  ['without quorum', probed({ quorate: false }), { kstatus: 'InProgress', argoCd: 'Degraded' }],
  ['unreachable', failed('Unreachable'), { kstatus: 'InProgress', argoCd: 'Degraded' }],
  ['not trusted', failed('CertificateUntrusted'), { kstatus: 'Failed', argoCd: 'Degraded' }],
  ['refusing the credentials', failed('Unauthorized'), { kstatus: 'Failed', argoCd: 'Degraded' }],
  ['without its Secret', failed('CredentialsNotFound'), { kstatus: 'Failed', argoCd: 'Degraded' }],
];

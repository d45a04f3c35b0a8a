import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';

/** Clusters that are small enough to follow in one's head. */

const PRIVILEGES = ['VM.Audit', 'VM.Migrate', 'Sys.Audit', 'Datastore.Audit', 'Pool.Audit'];

export interface ApiToken {
  readonly id: string;
  readonly secret: string;
}

/** A token with all privileges needed for balancing. */
export const OPERATOR_TOKEN: ApiToken = {
  id: 'balancer@pve!operator',
  secret: '0a1b2c3d-4e5f-4a6b-8c7d-9e0f1a2b3c4d',
};

/** A read-only token. */
export const AUDITOR_TOKEN: ApiToken = {
  id: 'balancer@pve!auditor',
  secret: '7e6d5c4b-3a29-4180-9f8e-7d6c5b4a3928',
};

/** A token that may also reboot nodes. */
export const MAINTAINER_TOKEN: ApiToken = {
  id: 'balancer@pve!maintainer',
  secret: '1f2e3d4c-5b6a-4798-8a7b-6c5d4e3f2a1b',
};

/** Lets a policy take the lightest guest even if it is a container, as pve-cslb does. */
export const LIGHTEST_FIRST = { stabilization: { minimumGain: '0%' } } as const;

export interface SkewedClusterOptions {
  /** Nodes with three guests, from pve1 on; the others have one. */
  readonly hotNodes?: 1 | 2;
  /** Bytes per second. With 2Mi a migration takes an hour, so the test controls when it ends. */
  readonly migrationBandwidth?: string;
  /** Additional guests. Each replaces any default guest with the same VMID. */
  readonly guests?: readonly GuestDocument[];
  readonly pools?: readonly string[];
}

/**
 * Returns a cluster that is out of tolerance until one guest leaves each hot node. It has four nodes with
 * pve1 hot, or six with pve1 and pve2 hot. A hot node has three guests.
 *
 * VM 101 leaves pve1, or 102 if 101 may not move. Container 201 leaves pve2, which needs `containers:
 * Restart` and `LIGHTEST_FIRST`. They go to the first of the other nodes.
 */
export function skewedCluster(name: string, options: SkewedClusterOptions = {}): ScenarioDocument {
  const { hotNodes = 1, guests = [], pools = [] } = options;
  const nodes = Array.from({ length: hotNodes === 1 ? 4 : 6 }, (_, index) => index + 1);
  const given = new Set(guests.map(({ vmid }) => vmid));
  const standard = nodes.flatMap((node) => guestsOf(node, node <= hotNodes));
  const acl = [{ path: '/', privileges: PRIVILEGES }];
  const maintainer = [{ path: '/', privileges: [...PRIVILEGES, 'Sys.PowerMgmt', 'Pool.Allocate'] }];
  const auditor = [{ path: '/', privileges: PRIVILEGES.filter((privilege) => privilege !== 'VM.Migrate') }];
  return {
    cluster: { name },
    ...(options.migrationBandwidth === undefined ? {} : { migrationBandwidth: options.migrationBandwidth }),
    users: [
      {
        name: 'balancer@pve',
        acl: maintainer,
        tokens: [
          { id: 'operator', secret: OPERATOR_TOKEN.secret, acl },
          { id: 'maintainer', secret: MAINTAINER_TOKEN.secret, acl: maintainer },
          { id: 'expiring', secret: OPERATOR_TOKEN.secret, acl, expires: '240h' },
          { id: 'auditor', secret: AUDITOR_TOKEN.secret, acl: auditor },
        ],
      },
    ],
    nodes: nodes.map((node) => ({ name: `pve${node}`, cpus: 16, memory: '32Gi', uptime: '10h' })),
    pools: pools.map((pool) => ({ name: pool })),
    guests: [...standard.filter(({ vmid }) => !given.has(vmid)), ...guests],
  };
}

function guestsOf(node: number, hot: boolean): readonly GuestDocument[] {
  const first = node * 100 + 1;
  if (!hot) return [guest(first, node)];
  return [
    { ...guest(first, node), ...(node === 2 ? { type: 'lxc' as const } : {}), memory: '16Gi' },
    { ...guest(first + 1, node), memory: '12Gi' },
    guest(first + 2, node),
  ];
}

/**
 * All guests have the same usage, so CSLB first moves the one that uses the smallest fraction of its
 * allocation.
 */
function guest(vmid: number, node: number): GuestDocument {
  const demand = { cpu: 0.5, memory: '7Gi' };
  return { vmid, name: `guest-${vmid}`, type: 'qemu', node: `pve${node}`, cpus: 4, memory: '8Gi', demand };
}

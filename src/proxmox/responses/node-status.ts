import { apiPath, type BoundReader } from './reader.ts';
import {
  anyOf,
  BYTES,
  DECIMAL,
  type Infer,
  integer,
  list,
  NULL,
  object,
  partial,
  SECONDS,
  schema,
  text,
} from './schema.ts';

const COUNT = integer(0, 8192);

export type NodeStatus = Infer<typeof nodeStatus>;

/** GET /nodes/{node}/status (docs/development/proxmox-api.md §4.5). */
const nodeStatus = object(
  {
    uptime: SECONDS,
    loadavg: list(DECIMAL, { minItems: 3, maxItems: 3 }),
    cpuinfo: object(
      { cpus: integer(1, 8192), cores: COUNT, sockets: COUNT },
      // `flags` is a space-separated list.
      { model: text(), vendor: text({ maxLength: 128 }), flags: text() },
    ),
    memory: object({ total: schema<number>({ ...BYTES, exclusiveMinimum: 0 }), used: BYTES, free: BYTES }),
  },
  {
    ksm: partial({ shared: BYTES }),
    /** The fraction of CPU time spent waiting for I/O, from 0 to 1. */
    wait: anyOf(DECIMAL, NULL),
    swap: partial({ total: BYTES, used: BYTES }),
    /** The PVE version, such as `pve-manager/9.1.2/c0ffee1234567890`. */
    pveversion: text({ maxLength: 128 }),
    /** The kernel version, such as `Linux 6.17.2-1-pve #1 SMP ...`. */
    kversion: text({ maxLength: 1_000 }),
    'current-kernel': partial({ machine: text({ maxLength: 32 }), release: text({ maxLength: 128 }) }),
  },
);

export function readNodeStatus(reader: BoundReader, node: string) {
  return reader.read(nodeStatus, apiPath('nodes', node, 'status'));
}

/**
 * Returns when a node booted, given the uptime that the cluster's statistics list. Stale statistics show a later boot.
 * Undefined for a node that is offline or has no statistics, whose uptime is 0.
 */
export function listedBootTime(uptimeSeconds: number, now: number): number | undefined {
  return uptimeSeconds > 0 ? now - uptimeSeconds * 1_000 : undefined;
}

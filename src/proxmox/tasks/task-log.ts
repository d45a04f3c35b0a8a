import { ProxmoxError } from '../client/proxmox-error.ts';
import { apiPath, type BoundReader, ifReadable } from '../responses/reader.ts';
import { INTEGER, list, object, text } from '../responses/schema.ts';
import { parseUpid } from '../responses/upid.ts';

/** GET /nodes/{node}/tasks/{upid}/log (docs/development/proxmox-api.md §7.3). */
export const taskLog = list(object({ n: INTEGER, t: text() }));

const PAGE_LINES = 50;

/**
 * Reads a page of a task's log, 50 lines by default. A `limit` of 0 reads to the end. `total` is the line
 * count of the whole log, which `pvesh` does not report.
 */
async function readLog(
  reader: BoundReader,
  upid: string,
  { start = 0, limit = PAGE_LINES }: { readonly start?: number; readonly limit?: number } = {},
) {
  const path = apiPath('nodes', parseUpid(upid)?.node ?? 'localhost', 'tasks', upid, 'log');
  const { data, total } = await reader.read(taskLog, path, { start, limit });
  return { lines: data.map((line) => line.t), total };
}

/** This many lines cover about eight minutes of a live migration, which logs up to two lines a second. */
const MAX_LINES = 1_000;

/**
 * Reads the last lines of a task's log, in order. Returns none if the log cannot be read.
 *
 * @param isEnough Whether the last 50 lines have what the caller needs. If not, up to 1,000 are read.
 */
export async function readLogTail(
  reader: BoundReader,
  upid: string,
  isEnough: (lines: readonly string[]) => boolean = () => true,
): Promise<readonly string[]> {
  const read = (part: Parameters<typeof readLog>[2]) =>
    ifReadable(readLog(reader, upid, part), reader.signal);
  const { lines: head = [], total } = (await read({})) ?? {};
  if (head.length < PAGE_LINES || total === PAGE_LINES) return head;
  const { lines = [] } =
    (await read(total === undefined ? { limit: 0 } : { start: total - PAGE_LINES })) ?? {};
  const tail = lines.slice(-PAGE_LINES);
  if (tail.length === 0 || isEnough(tail)) return tail;
  if (total === undefined) return lines.slice(-MAX_LINES);
  return (await read({ start: Math.max(0, total - MAX_LINES), limit: MAX_LINES }))?.lines ?? tail;
}

/**
 * Checks whether an error means that Proxmox has deleted the task's log. If so, returns the time of the error
 * response on Proxmox's clock. Otherwise, returns undefined.
 */
export function timeIfPruned(error: unknown): number | undefined {
  if (!(error instanceof ProxmoxError) || error.code !== 'InvalidRequest') return undefined;
  return error.fields.upid?.includes('no such task') ? error.proxmoxTime : undefined;
}

/**
 * The cache size, which exceeds any realistic number of concurrent tasks. The oldest entry is evicted first.
 */
const MAX_CACHED_TARGETS = 1_000;

export type TargetCache = ReturnType<typeof createTargetCache>;

/** Caches the target nodes of migrate tasks. A target never changes, so entries never go stale. */
export function createTargetCache() {
  // Targets by UPID, oldest first.
  const targets = new Map<string, string>();

  function remember(upid: string, target: string): void {
    // Copy the string, because a substring would keep its whole log line in memory.
    targets.set(upid, Buffer.from(target).toString());
    const [oldest] = targets.keys();
    if (oldest !== undefined && targets.size > MAX_CACHED_TARGETS) targets.delete(oldest);
  }

  return {
    remember,
    known: (upid: string) => targets.get(upid),
    /** Returns the target from the cache or the task's log. Undefined if the log is gone or names none. */
    async read(reader: BoundReader, upid: string): Promise<string | undefined> {
      const known = targets.get(upid);
      if (known !== undefined) return known;
      const node = parseUpid(upid)?.node;
      if (node === undefined) return undefined;
      // The target is named near the start, after at most a few lines about HA and volumes.
      const { lines } = await readLog(reader, upid).catch((error: unknown) => {
        if (timeIfPruned(error) === undefined) throw error;
        return { lines: [] };
      });
      const target = targetInLog(lines, node);
      if (target !== undefined) remember(upid, target);
      return target;
    },
  };
}

/**
 * Matches the target node in log lines such as:
 * - `starting migration of VM 102 to node 'pve3' (198.51.100.13)`
 * - `Requesting HA migration for VM 100 to node pve3`
 */
const TARGET = /\b(?:to|on remote) node ['"]?([A-Za-z0-9](?:[A-Za-z0-9-]*[A-Za-z0-9])?)/gi;

/**
 * Finds the target node in the log of a migrate task. Returns undefined if the log does not name a target
 * yet. The pattern is deliberately loose, because PVE may change the wording of its log
 * (docs/development/proxmox-api.md §7.3, §6.4).
 *
 * @param source The node where the task runs. This node is never the target.
 */
export function targetInLog(lines: readonly string[], source: string): string | undefined {
  return lines.flatMap(nodesNamedIn).find((node) => node !== source);
}

export function nodesNamedIn(line: string): readonly string[] {
  return [...line.matchAll(TARGET)].flatMap(({ 1: node }) => node ?? []);
}

/**
 * Returns the limit for migrations in the datacenter's `bwlimit`, such as `default=102400,migration=51200`, in
 * KiB per second. Returns undefined if there is none. `migration` takes precedence even if it is 0, which means no limit.
 */
export function migrationLimitKib(bwlimit: unknown): number | undefined {
  if (typeof bwlimit !== 'string') return undefined;
  const pairs = bwlimit.split(',').map((pair) => pair.trim().split('='));
  const limitOf = (operation: string) => pairs.find(([key]) => key === operation)?.[1];
  const limit = Number(limitOf('migration') ?? limitOf('default'));
  return Number.isFinite(limit) && limit > 0 ? limit : undefined;
}

import { type Cluster, onlineNodes } from '../model/cluster.ts';
import { currentPlacement } from './current-loads.ts';
import { BUSY_MS } from './lasting-load.ts';
import { type LoadKey, type LoadSample, withoutKeys } from './load-history.ts';

/** Says which samples still describe the CPU load of a saturated node (docs/development/decisions/load-history.md#saturated-nodes). */

const NEVER = Number.NEGATIVE_INFINITY;
/** By default, samples are a minute apart, so a saturation may have begun that long before its first sample. */
const SAMPLE_GAP_MS = 60_000;

/**
 * Returns the samples for an average of CPU use. A node and its present guests are left out of the earlier samples in two cases:
 *
 * - The node has been saturated for `BUSY_MS`. The samples from before would hide that for most of a window.
 * - The node's guests have changed, and so have those of a node that was saturated, as for the source and the target of a
 *   relief. The guests of the saturated node got less than they use now.
 *
 * @param samples The samples, oldest first.
 * @param now The time on the Proxmox clock.
 */
export function withoutOutdatedCpu(
  samples: readonly LoadSample[],
  cluster: Cluster,
  now: number,
): readonly LoadSample[] {
  const { checksums } = currentPlacement(cluster);
  const hadOtherGuests = ({ placement }: LoadSample, node: string) =>
    placement?.checksums.get(node) !== checksums.get(node);
  const starvedSamples = samples.filter((sample) =>
    sample.saturatedNodes?.some((node) => hadOtherGuests(sample, node)),
  );
  const byNode = Map.groupBy(cluster.guests, ({ node }) => node);
  const outdated = onlineNodes(cluster).map(({ name }) => {
    const starved = starvedSamples.findLast((sample) => hadOtherGuests(sample, name));
    const until = Math.max(starved?.time ?? NEVER, lastTimeBeforeSaturation(name, samples, now));
    const keys: readonly LoadKey[] = [name, ...(byNode.get(name) ?? []).map(({ vmid }) => vmid)];
    return { until, keys };
  });
  return samples.map((sample) =>
    withoutKeys(
      sample,
      outdated.flatMap(({ until, keys }) => (sample.time <= until ? keys : [])),
    ),
  );
}

/** Returns the time of the last sample before a node's present saturation, if that saturation is more than a burst. */
function lastTimeBeforeSaturation(node: string, samples: readonly LoadSample[], now: number): number {
  const last = samples.findLastIndex(({ saturatedNodes = [] }) => !saturatedNodes.includes(node));
  const first = samples[last + 1];
  const hasLasted = first !== undefined && now - first.time + SAMPLE_GAP_MS >= BUSY_MS;
  return hasLasted ? (samples[last]?.time ?? NEVER) : NEVER;
}

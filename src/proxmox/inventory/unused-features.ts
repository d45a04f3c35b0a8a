import { listOf } from '../../lib/fields.ts';
import type { ProxmoxReader, ProxmoxResponse } from '../responses/reader.ts';
import { hasCaseSensitiveTags } from './cluster-reads.ts';

/**
 * How long a response is reused. This is shorter than a policy's default interval, so the cache only affects
 * policies that are evaluated more often.
 */
const MAX_AGE_MS = 240_000;

/** An optional Proxmox feature. Its response is cached for as long as the feature is unused. */
interface Feature {
  /**
   * The API path whose response shows whether the feature is used. Each read of the cluster requests this
   * path before the feature's own path, and never takes it from the cache.
   */
  readonly evidence: string;
  isUnused(evidence: unknown): boolean;
  /** Returns the data to cache, or undefined if the response must not be reused. */
  reusable(data: unknown): unknown;
}

const isEmpty = (data: unknown) => Array.isArray(data) && data.length === 0;
const ifEmpty = (data: unknown) => (isEmpty(data) ? [] : undefined);
const WITHOUT_HA = { evidence: '/cluster/ha/resources', isUnused: isEmpty };

const FEATURES = new Map<string, Feature>([
  ['/cluster/ha/rules', { ...WITHOUT_HA, reusable: ifEmpty }],
  [
    '/cluster/options',
    { ...WITHOUT_HA, reusable: (data) => (hasCaseSensitiveTags(data) || Object(data).crs ? undefined : {}) },
  ],
  [
    '/cluster/replication',
    {
      evidence: '/cluster/resources',
      isUnused: (resources) =>
        !listOf(resources).some((each) => ['zfspool', 'btrfs'].includes(Object(each).plugintype)),
      reusable: ifEmpty,
    },
  ],
]);

/**
 * Skips the HA and replication requests in clusters that do not use these features. Call the returned
 * function once per `readInventory` to wrap its reader.
 */
export function createUnusedFeatureCache(): (reader: ProxmoxReader) => ProxmoxReader {
  const cached = new Map<string, ProxmoxResponse>();
  return (reader) => {
    const requested = new Map<string, Promise<ProxmoxResponse>>();
    return {
      async get(path, ...rest) {
        const [feature, known] = [FEATURES.get(path), cached.get(path)];
        const evidence = feature && known && (await requested.get(feature.evidence));
        if (
          evidence &&
          feature.isUnused(evidence.data) &&
          Math.abs(evidence.proxmoxTime - known.proxmoxTime) < MAX_AGE_MS
        ) {
          return { data: known.data, proxmoxTime: evidence.proxmoxTime };
        }
        const request = reader.get(path, ...rest);
        requested.set(path, request);
        cached.delete(path);
        const response = await request;
        const data = feature?.reusable(response.data);
        if (data !== undefined) cached.set(path, { data, proxmoxTime: response.proxmoxTime });
        return response;
      },
    };
  };
}

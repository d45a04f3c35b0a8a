import { getHeapStatistics } from 'node:v8';
import { invalidInput } from '../../lib/errors.ts';
import { type FileLimit, MEBIBYTE } from '../../lib/limited-file.ts';
import { createJsonMeter } from '../../proxmox/client/json-meter.ts';

/** A snapshot grows with its cluster, so no fixed size both admits every cluster and fits every heap. */
export function snapshotLimit(): FileLimit {
  const meter = createJsonMeter();
  const maxBytes = getHeapStatistics().heap_size_limit / 3;
  let bytes = 0;
  return {
    mebibytes: 256,
    advice: 'check that `cslb snapshot` wrote it',
    inspect(chunk) {
      bytes += meter.read(chunk);
      if (bytes <= maxBytes) return;
      throw invalidInput(
        `it needs more than ${Math.floor(maxBytes / MEBIBYTE)} MiB, a third of the heap, so raise --max-old-space-size in NODE_OPTIONS`,
      );
    },
  };
}

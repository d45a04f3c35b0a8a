import { closeSync, createReadStream, openSync, readSync } from 'node:fs';
import { invalidInput } from './errors.ts';

/** Reads the files that users give us. A pipe or a device has no size, so bytes are counted as they arrive. */

export interface FileLimit {
  readonly mebibytes: number;
  /** What to do about a larger file. */
  readonly advice: string;
  /** Sees each chunk, and throws to reject the file. */
  readonly inspect?: (chunk: Uint8Array) => void;
}

export const MEBIBYTE = 2 ** 20;

/** The limit of secrets, certificates and state files. */
export const SMALL_FILE: FileLimit = { mebibytes: 2, advice: 'check that it is the right file' };

/** Reads a stream as UTF-8. Rejects with `InvalidInput` as soon as it exceeds the limit. */
export async function readLimitedStream(
  stream: AsyncIterable<Uint8Array>,
  limit: FileLimit,
): Promise<string> {
  const text = collect(limit);
  for await (const chunk of stream) text.add(chunk);
  return text.end();
}

export function readLimitedFile(file: string, limit: FileLimit): Promise<string> {
  return readLimitedStream(createReadStream(file), limit);
}

export function readLimitedFileSync(file: string, limit: FileLimit): string {
  const text = collect(limit);
  const descriptor = openSync(file, 'r');
  try {
    for (;;) {
      const chunk = Buffer.allocUnsafe(2 ** 14);
      const length = readSync(descriptor, chunk);
      if (length === 0) return text.end();
      text.add(chunk.subarray(0, length));
    }
  } finally {
    closeSync(descriptor);
  }
}

function collect({ mebibytes, advice, inspect }: FileLimit) {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  return {
    add(chunk: Uint8Array): void {
      bytes += chunk.length;
      if (bytes > mebibytes * MEBIBYTE)
        throw invalidInput(`it is larger than ${mebibytes} MiB, so ${advice}`);
      inspect?.(chunk);
      chunks.push(chunk);
    },
    end: () => new TextDecoder().decode(Buffer.concat(chunks)),
  };
}

import { closeSync, createReadStream, openSync, readSync } from 'node:fs';
import { invalidInput } from './errors.ts';
import { createFileDecoder, createLineEndConverter } from './text/decode-file.ts';

/** Reads the files that users give us. A pipe or a device has no size, so bytes are counted as they arrive. */

export interface FileLimit {
  readonly mebibytes: number;
  /** What to do about a larger file. */
  readonly advice: string;
  /** Sees each chunk as UTF-8, and throws to reject the file. */
  readonly inspect?: (chunk: Uint8Array) => void;
}

export const MEBIBYTE = 2 ** 20;

/** The limit of secrets, certificates and state files. */
export const SMALL_FILE: FileLimit = { mebibytes: 2, advice: 'check that it is the right file' };

/** Reads a stream as text. Rejects with `InvalidInput` as soon as it exceeds the limit. */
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
  const decoder = createFileDecoder();
  const withLineFeeds = createLineEndConverter();
  const parts: string[] = [];
  let bytes = 0;
  function keep(text: string, isLast: boolean): void {
    inspect?.(Buffer.from(text));
    parts.push(withLineFeeds(text, isLast));
  }
  return {
    add(chunk: Uint8Array): void {
      bytes += chunk.length;
      if (bytes > mebibytes * MEBIBYTE)
        throw invalidInput(`it is larger than ${mebibytes} MiB, so ${advice}`);
      keep(decoder.read(chunk), false);
    },
    end(): string {
      keep(decoder.end(), true);
      return parts.join('');
    },
  };
}

import type { Readable } from 'node:stream';
import type { MemoryAccount } from '../responses/memory-budget.ts';
import { createJsonMeter } from './json-meter.ts';

/** How much of an error response is read. This is enough for any error message. */
const MAX_ERROR_BODY_BYTES = 64 * 1024;

/**
 * Reads a body and charges `account` for it, so an oversized response is rejected before it is parsed. It
 * listens to events, because an async iterator costs more than reading a typical body.
 *
 * @param status Returns the response's status, which is known by the first chunk.
 */
export function readBody(stream: Readable, status: () => number, account: MemoryAccount): Promise<string> {
  return new Promise((resolve, reject) => {
    const chunks: Uint8Array[] = [];
    const meter = createJsonMeter();
    let size = 0;
    const finish = () => resolve(Buffer.concat(chunks).toString('utf8'));
    const read = (chunk: Uint8Array) => {
      try {
        account.charge(meter.read(chunk));
        chunks.push(chunk);
        size += chunk.length;
        if (size <= MAX_ERROR_BODY_BYTES || status() < 300) return;
        finish();
      } catch (error) {
        reject(error);
      }
      // Destroying the stream closes the connection.
      stream.off('data', read).destroy();
    };
    const rejectIfCutShort = () => {
      if (!stream.readableEnded) reject(new Error('the stream closed before its end'));
    };
    stream.on('data', read).on('end', finish).on('error', reject).on('close', rejectIfCutShort);
  });
}

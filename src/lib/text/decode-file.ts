import { invalidInput } from '../errors.ts';

/** Turns the bytes of a user's file into text, whichever editor or shell has written it. */

/** The first bytes of a file are enough to tell its encoding. */
const HEAD_BYTES = 4;

export interface FileDecoder {
  /** Returns the text that is complete with this chunk. */
  read(chunk: Uint8Array): string;
  /** Returns the text that is left at the end of the file. */
  end(): string;
}

/**
 * Decodes UTF-8, or UTF-16 as Windows PowerShell writes it, and drops a byte order mark.
 * @throws OperatorError `InvalidInput` from its methods, if the file is UTF-32
 */
export function createFileDecoder(): FileDecoder {
  let head = Buffer.alloc(0);
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  return {
    read(chunk) {
      if (decoder) return decoder.decode(chunk, { stream: true });
      head = Buffer.concat([head, chunk]);
      if (head.length < HEAD_BYTES) return '';
      decoder = new TextDecoder(encodingOf(head));
      return decoder.decode(head, { stream: true });
    },
    end: () => (decoder ? decoder.decode() : new TextDecoder(encodingOf(head)).decode(head)),
  };
}

/** Without a byte order mark, the zero bytes of the first ASCII character show the encoding, as YAML specifies. */
function encodingOf(head: Buffer): string {
  const start = head.toString('hex', 0, HEAD_BYTES);
  if (/^(fffe0000|0000feff|(?!00)..000000|000000(?!00)..)$/.test(start))
    throw invalidInput('it is encoded as UTF-32, so save it as UTF-8');
  if (/^(fffe|(?!00)..00)/.test(start)) return 'utf-16le';
  return /^(feff|00(?!00)..)/.test(start) ? 'utf-16be' : 'utf-8';
}

/**
 * Returns a function that replaces the line ends of classic Mac OS, which are carriage returns alone, in one chunk
 * after another. Those of Windows stay. The file is never held twice.
 */
export function createLineEndConverter(): (chunk: string, isLast: boolean) => string {
  let pending = '';
  return (chunk, isLast) => {
    const text = pending + chunk;
    // Only the next chunk shows whether a line feed follows.
    pending = !isLast && text.endsWith('\r') ? '\r' : '';
    const complete = text.slice(0, text.length - pending.length);
    return complete.includes('\r') ? withLineFeeds(complete) : complete;
  };
}

const CARRIAGE_RETURN = 0x0d;
const LINE_FEED = 0x0a;

/** It uses a loop, because a regular expression allocates memory for each match, and a file can have millions. */
function withLineFeeds(text: string): string {
  const bytes = Buffer.from(text);
  for (let index = 0; index < bytes.length; index += 1)
    if (bytes[index] === CARRIAGE_RETURN && bytes[index + 1] !== LINE_FEED) bytes[index] = LINE_FEED;
  return bytes.toString();
}

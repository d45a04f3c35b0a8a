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

/** Replaces the line ends of classic Mac OS, which are carriage returns alone. Those of Windows stay. */
export function withLineFeeds(text: string): string {
  return text.replaceAll(/\r(?!\n)/g, '\n');
}

/**
 * The characters to remove from untrusted text, such as guest names, before it reaches conditions, Events,
 * logs or terminals. A line break could forge a log line, an escape sequence could control the terminal, and
 * a bidirectional override could disguise the text.
 */
const UNPRINTABLE = /[\p{Cc}\u2028\u2029\u202A-\u202E\u2066-\u2069]+/gu;
/** A quick test for whether JSON text may contain unprintable characters. Most responses contain none. */
const UNPRINTABLE_IN_JSON = /\\[bfnrtu]|[\u007F-\u009F\u2028\u2029\u202A-\u202E\u2066-\u2069]/;
const WHITESPACE_ESCAPES = 'bfnrt';
const BACKSLASH = 0x5c;
const SPACE = 0x20;
const BACKTICK = 0x60;
const APOSTROPHE = 0x27;

export function oneLine(text: string): string {
  return text.replace(UNPRINTABLE, ' ');
}

/**
 * Replaces backticks with apostrophes. Our messages put commands in backticks, so a single one in quoted text would
 * turn the rest of the message inside out. It uses a loop for the same reason as `printableJson`.
 */
export function withoutBackticks(text: string): string {
  if (!text.includes('`')) return text;
  const bytes = Buffer.from(text);
  for (let index = 0; index < bytes.length; index += 1)
    if (bytes[index] === BACKTICK) bytes[index] = APOSTROPHE;
  return bytes.toString();
}

/**
 * Replaces each unprintable character in the strings of a JSON text with a space. It uses a loop, because a
 * regular expression allocates memory for each match and hostile text can have millions of matches.
 */
export function printableJson(json: string): string {
  if (!UNPRINTABLE_IN_JSON.test(json)) return json;
  const codes = new Uint16Array(json.length);
  let length = 0;
  for (let index = 0; index < json.length; length += 1) {
    const width = unprintableWidth(json, index);
    if (width === 0 && json.charCodeAt(index) === BACKSLASH) {
      // Copy the backslash together with the next character, so that an escaped backslash is not mistaken for
      // the start of another escape sequence.
      codes[length] = BACKSLASH;
      length += 1;
      index += 1;
    }
    codes[length] = width === 0 ? json.charCodeAt(index) : SPACE;
    index += Math.max(1, width);
  }
  return Buffer.from(codes.buffer, 0, 2 * length).toString('utf16le');
}

/**
 * Returns the length of the unprintable character at `index`: 1 if it is literal, or 2 or 6 if it is an
 * escape sequence. Returns 0 for a printable character.
 */
function unprintableWidth(json: string, index: number): number {
  const code = json.charCodeAt(index);
  // In JSON strings, control characters below 0x20 occur only as escapes.
  if (code !== BACKSLASH) return code >= 0x7f && isUnprintable(code) ? 1 : 0;
  const letter = json.charAt(index + 1);
  if (letter !== 'u') return letter !== '' && WHITESPACE_ESCAPES.includes(letter) ? 2 : 0;
  return isUnprintable(Number(`0x${json.slice(index + 2, index + 6)}`)) ? 6 : 0;
}

const UNPRINTABLE_CODES = Uint8Array.from({ length: 0x2070 }, (_, code) => {
  const character = String.fromCharCode(code);
  return Number(oneLine(character) !== character);
});

function isUnprintable(code: number): boolean {
  return UNPRINTABLE_CODES[code] === 1;
}

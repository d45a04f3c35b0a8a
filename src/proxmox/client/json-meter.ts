import { randomInt } from 'node:crypto';
import { OperatorError } from '../../lib/errors.ts';

/** The maximum nesting depth. Responses of Proxmox VE have at most five levels. */
const MAX_DEPTH = 50;

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
/**
 * The memory cost in bytes of each structural character, indexed by character code. Measured on Node 24 with
 * the worst cases: `[[]]`, short strings, and objects that each have a new key.
 */
const COSTS = new Uint8Array(256);
COSTS[','.charCodeAt(0)] = 32;
COSTS['['.charCodeAt(0)] = 64;
COSTS['{'.charCodeAt(0)] = 200;
/** The memory cost of a separator inside a string, because some strings are later split into lists. */
const SEPARATOR_COSTS = new Uint8Array(256);
for (const separator of ',; ') SEPARATOR_COSTS[separator.charCodeAt(0)] = 40;
/**
 * Up to this many keys, V8 shares the key names among objects of the same shape. A larger object becomes a
 * hash table, so each further key costs `KEY_COST` bytes.
 */
const MAX_SHAPE_KEYS = 64;
const KEY_COST = 48;
/**
 * The cost in bytes that is charged for each new sequence of object keys. V8 spends up to 10 µs building a
 * shape for such a sequence. Proxmox is written in Perl, which orders each object's keys differently. So
 * 10,000 guests produce 23,000 sequences, or up to 120,000 if a response lists 45 privileges per guest.
 */
const NEW_SEQUENCE_COST = 200;
/** The hash multiplier. It is random so that a server cannot craft colliding keys. */
const MULTIPLIER = randomInt(2 ** 30) * 2 + 1;
const COLON = 0x3a;
const OPENING_BRACE = 0x7b;
/**
 * The lowest UTF-8 lead byte of a character outside Latin-1. One such character makes V8 store the whole text
 * with two bytes per character.
 */
const MIN_WIDE_LEAD_BYTE = 0xc4;
/** The change in nesting depth that a character causes, indexed by character code. */
const DEPTH_CHANGES = new Int8Array(256);
for (const [character, change] of Object.entries({ '[': 1, '{': 1, ']': -1, '}': -1 })) {
  DEPTH_CHANGES[character.charCodeAt(0)] = change;
}

/**
 * Mixes a value into a hash. Without the final bit shift, crafted keys (Thue–Morse strings) would collide
 * regardless of the multiplier.
 */
function mix(hash: number, next: number): number {
  const product = Math.imul(hash ^ next, MULTIPLIER) + 1;
  return product ^ (product >>> 15);
}

/** Creates a streaming estimator of the memory and time needed to parse a JSON text. */
export function createJsonMeter() {
  let depth = 0;
  /** The number of keys in the open object at each depth. */
  const keys = new Uint32Array(MAX_DEPTH + 1);
  /** The hash of the open object's key sequence at each depth. */
  const sequences = new Int32Array(MAX_DEPTH + 1);
  const knownSequences = new Set<number>();
  /** The hash of the last string. */
  let hash = 0;
  let isWide = false;
  /**
   * The length of the text that has been counted at one byte per character. If a character outside Latin-1
   * appears, this text doubles in size and is counted a second time.
   */
  let narrowBytes = 0;
  /** Whether the scanner is inside a string, and whether the next character is escaped. */
  let state: 'Outside' | 'String' | 'Escaped' = 'Outside';

  function readStructure(byte: number): number {
    if (byte === QUOTE) {
      state = 'String';
      hash = 0;
    }
    depth += DEPTH_CHANGES[byte] ?? 0;
    if (depth > MAX_DEPTH) throw new OperatorError('UnexpectedAnswer', 'It is nested too deeply.');
    if (byte === OPENING_BRACE) {
      keys[depth] = 0;
      sequences[depth] = 0;
    }
    if (byte === COLON) return countKey();
    return COSTS[byte] ?? 0;
  }

  function countKey(): number {
    const count = (keys[depth] ?? 0) + 1;
    keys[depth] = count;
    if (count > MAX_SHAPE_KEYS) return KEY_COST;
    const sequence = mix(sequences[depth] ?? 0, hash);
    sequences[depth] = sequence;
    if (knownSequences.has(sequence)) return 0;
    knownSequences.add(sequence);
    return NEW_SEQUENCE_COST;
  }

  function readText(byte: number): number {
    if (byte >= MIN_WIDE_LEAD_BYTE) isWide = true;
    hash = mix(hash, byte);
    if (state === 'Escaped') state = 'String';
    else if (byte === BACKSLASH) state = 'Escaped';
    else if (byte === QUOTE) state = 'Outside';
    return SEPARATOR_COSTS[byte] ?? 0;
  }

  return {
    /**
     * Returns the estimated bytes for a chunk: its own length plus the values parsed from it. Throws
     * `UnexpectedAnswer` if the JSON is nested too deeply.
     */
    read(chunk: Uint8Array): number {
      let bytes = chunk.length;
      for (let index = 0; index < chunk.length; index += 1) {
        const byte = chunk[index] ?? 0;
        bytes += state === 'Outside' ? readStructure(byte) : readText(byte);
      }
      narrowBytes += chunk.length;
      if (isWide) {
        bytes += narrowBytes;
        narrowBytes = 0;
      }
      return bytes;
    },
  };
}

import { printableJson, withoutBackticks } from '../../lib/text/untrusted-text.ts';

/** Matches the ID of a task or a user. Such an ID is compared or sent back, so it must stay as it is. */
const IDENTIFIER = /^(?:UPID:\S*|[^\s:/@]+@\S+)$/;

/**
 * Parses a response or a snapshot, and makes its strings fit for messages: they have no control characters, and
 * only IDs may have backticks.
 */
export function parseProxmoxJson(json: string): unknown {
  if (!json.includes('`') && !json.includes('\\u0060')) return JSON.parse(printableJson(json));
  return JSON.parse(printableJson(json), (_, value: unknown) =>
    typeof value === 'string' && !IDENTIFIER.test(value) ? withoutBackticks(value) : value,
  );
}

import { countOf } from '../../lib/text/listing.ts';
import { shorten } from '../../lib/text/shortened-text.ts';
import { oneLine } from '../../lib/text/untrusted-text.ts';

/** A titled part of a report. */
export interface ReportSection {
  /** Becomes markup, so it must not contain users' text. */
  readonly title: string;
  readonly lines: readonly string[];
  /** With `diff`, lines that start with + or - are coloured. */
  readonly syntax?: 'text' | 'diff';
}

/** GitHub accepts 65,536 characters in a comment. The rest is for titles, fences and a workflow's own text. */
const MAX_CONTENT_BYTES = 52_000;
const MAX_LINE_LENGTH = 240;

/**
 * Formats a review comment. All lines go into code blocks, because escapes do not keep GitHub from turning
 * text into mentions, links and references. Empty sections are left out.
 * @param headline Becomes markup, so it must not contain users' text.
 */
export function formatMarkdown(headline: string, sections: readonly ReportSection[]): string {
  const shown = sections.filter(({ lines }) => lines.length > 0);
  // Each section has its own share, so that a long list cannot crowd out a verdict.
  const blocks = shown.map((section) => formatSection(section, MAX_CONTENT_BYTES / shown.length));
  return [`### ${headline}\n`, ...blocks].join('\n');
}

function formatSection({ title, lines, syntax = 'text' }: ReportSection, maxBytes: number): string {
  const kept: string[] = [];
  let bytes = 0;
  for (const line of lines) {
    const clean = shorten(oneLine(line), MAX_LINE_LENGTH);
    bytes += Buffer.byteLength(clean) + 1;
    if (bytes > maxBytes) break;
    kept.push(clean);
  }
  const text = kept.join('\n');
  // Only a run of backticks that is as long as the fence can end the block.
  const longestRun = Math.max(2, ...(text.match(/`+/g) ?? []).map((run) => run.length));
  const fence = '`'.repeat(longestRun + 1);
  const cut = lines.length - kept.length;
  const rest = cut === 0 ? '' : `\n${countOf(cut, 'more line')} did not fit: use \`--output json\`.\n`;
  return `**${title}**\n\n${fence}${syntax}\n${text}\n${fence}\n${rest}`;
}

import { expect } from 'chai';
import { formatMarkdown } from '../../../src/commands/plan/markdown.ts';

const section = (...lines: string[]) => ({ title: 'Title', lines, syntax: 'text' }) as const;

describe('a review comment', () => {
  it('has a fence that no line can close, and no line breaks from its text', () => {
    expect(formatMarkdown('Plan', [section('````', 'a\n@b'), section()])).to.equal(
      '### Plan\n\n**Title**\n\n`````text\n````\na @b\n`````\n',
    );
  });

  for (const line of ['guest', '漢'.repeat(5_000), '`'.repeat(70_000)]) {
    it(`fits GitHub's limit with many lines of ${line.length} characters, and keeps its last section`, () => {
      const long = section(...Array<string>(5_000).fill(line));
      const comment = formatMarkdown('Plan', [...Array<typeof long>(14).fill(long), section('the verdict')]);
      expect(Buffer.byteLength(comment)).to.be.below(65_536);
      expect(comment).to.include('more lines did not fit').and.include('the verdict');
    });
  }
});

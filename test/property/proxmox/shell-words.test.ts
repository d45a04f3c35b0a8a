// @extended: It is slow.
import { execFileSync } from 'node:child_process';
import { expect } from 'chai';
import fc from 'fast-check';
import { commandLine } from '../../../src/proxmox/pvesh/node-shell.ts';

describe('words for a shell', () => {
  it('arrive as they are, also through a second shell', () => {
    const word = fc.string({ unit: 'grapheme' }).filter((text) => !text.includes('\0'));
    fc.assert(
      fc.property(fc.array(word, { minLength: 1 }), (words) => {
        const script = commandLine('printf', '%s\\0', ...words);
        const through = commandLine('sh', '-c', script);

        expect(execFileSync('sh', ['-c', through], { encoding: 'utf8' })).to.equal(`${words.join('\0')}\0`);
      }),
      { numRuns: 50, examples: [[["a'b", '$(id)', '`id`', '\n', '-x', '!!', '']]] },
    );
  });
});

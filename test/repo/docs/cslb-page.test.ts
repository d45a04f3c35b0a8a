import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { COMMANDS } from '../../../src/commands/commands.ts';
import { KUBECTL_COMMANDS } from '../../../src/commands/kubectl/kubectl-commands.ts';

describe('docs/reference/cslb.md', () => {
  const page = readFileSync(new URL('../../../docs/reference/cslb.md', import.meta.url), 'utf8');

  it('speaks only of options that its commands have @extended', async () => {
    const commands = await Promise.all([...COMMANDS, ...KUBECTL_COMMANDS].map(({ load }) => load()));
    const known = commands.flatMap(({ options = {} }) => Object.keys(options));
    const named = [...page.matchAll(/(?<![\w-])--([a-z][a-z-]+)/g)].map(({ 1: name }) => name);

    expect(named).to.have.length.above(20);
    expect([...known, 'help', 'verbose']).to.include.members(named);
  });

  it('has every kind of fact that `kubectl cslb why` reports', () => {
    const source = readFileSync(new URL('../../../src/commands/kubectl/why.ts', import.meta.url), 'utf8');
    const lines = source.split('\n').filter((line) => line.includes('kind: '));
    const kinds = lines.flatMap((line) => [...line.matchAll(/'([A-Z]\w+)'/g)].map(({ 1: kind }) => kind));
    const [, listed = ''] = /`kind` \((.*?)\)/.exec(page) ?? [];
    expect(listed.split(/, | or /).sort()).to.deep.equal([...new Set(kinds)].sort());
  });
});

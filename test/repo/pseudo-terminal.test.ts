import { globSync, readFileSync } from 'node:fs';
import { expect } from 'chai';
import { skipWithoutScript } from '../support/commands/pseudo-terminal.ts';

describe('tests in a pseudo-terminal', () => {
  function eventsOn(platform: NodeJS.Platform): readonly string[] {
    const events: string[] = [];
    skipWithoutScript({ skip: () => events.push('skip') }, platform, (line) => events.push(line));
    return events;
  }

  it('run on Linux, and are skipped with the reason on macOS', () => {
    expect(eventsOn('linux')).to.deep.equal([]);
    expect(eventsOn('darwin').join('\n')).to.match(/needs Linux's `script`.*\nskip$/);
  });

  it('are all in files that skip them on other systems', () => {
    const unguarded = globSync('test/**/*.test.ts').filter((file) => {
      const text = readFileSync(file, 'utf8');
      const needsScript = /(runInTerminal|spawnInTerminal|openPlayground)\(|spawn\(\s*'script'/.test(text);
      return needsScript && !/(skipWithoutScript|initClusters)\(/.test(text);
    });
    expect(unguarded).to.deep.equal([]);
  });
});

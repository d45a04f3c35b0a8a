import { expect } from 'chai';
import { createLiveScreen, type LiveScreen } from '../../../../src/commands/terminal/live-screen.ts';
import { openTerminal, type TestTerminal } from '../../../support/commands/terminal.ts';

describe('a live screen', () => {
  let terminal: TestTerminal;
  let screen: LiveScreen;
  beforeEach(() => {
    terminal = openTerminal({ columns: 40, rows: 10 });
    terminal.write('$ cslb balance\n');
    screen = createLiveScreen({ stdout: terminal, screenSize: terminal.size });
  });
  afterEach(() => screen.end());

  it('replaces what it drew before, and nothing else', async () => {
    screen.show(() => ['one', 'two', 'three']);
    screen.show(() => ['1']);
    expect(await terminal.lines()).to.deep.equal(['$ cslb balance', '1']);
  });

  it('prints other output above itself', async () => {
    const above = screen.above(terminal);
    above.write('before\n');
    screen.show(() => ['a table']);
    above.write('first\n');
    above.write('second\nthird\n');
    expect(await terminal.lines()).to.deep.equal([
      '$ cslb balance',
      'before',
      'first',
      'second',
      'third',
      'a table',
    ]);
  });

  it('leaves nothing behind when the terminal becomes narrower or wider', async () => {
    const page = (mark: string) => () => [`${mark.repeat(30)}`, `${mark}`, `${mark.repeat(25)}`];
    screen.show(page('a'));
    await terminal.resize({ columns: 20, rows: 10 });
    screen.show(page('b'));
    await terminal.resize({ columns: 60, rows: 10 });
    screen.show(page('c'));
    expect(await terminal.lines()).to.deep.equal(['$ cslb balance', ...page('c')()]);
  });

  it('never scrolls the terminal, however long the page is', async () => {
    const page = (mark: string) => () => Array.from({ length: 30 }, (_, row) => `${mark}${row}`);
    for (const mark of ['a', 'b', 'c']) screen.show(page(mark));
    const lines = await terminal.lines();
    expect(lines).to.deep.equal(['$ cslb balance', ...page('c')().slice(0, 9)]);
  });

  it('leaves the whole last page when it ends', async () => {
    const page = () => Array.from({ length: 30 }, (_, row) => `line ${row}`);
    screen.show(page);
    screen.end(page);
    expect(await terminal.lines()).to.deep.equal(['$ cslb balance', ...page()]);
    expect(terminal.isCursorVisible()).to.equal(true);
  });
});

import { expect } from 'chai';
import { createStatusLine } from '../../../../scripts/demo/output/status-line.ts';
import { createLiveScreen } from '../../../../src/commands/terminal/live-screen.ts';
import { openTerminal } from '../../../support/commands/terminal.ts';

const plain = (_: string, text: string) => text;

describe("the demo's status line", () => {
  it('stays below what is written and what is redrawn in place, until it ends', async () => {
    const terminal = openTerminal({ columns: 30, rows: 5 });
    const status = createStatusLine({ write: terminal.write, columns: 30 }, plain, true);
    const screen = createLiveScreen({ stdout: status, screenSize: terminal.size });
    try {
      status.say('  kubectl (1 of 2) ... with more than fits');
      status.write('above\n');
      screen.show(() => ['first', 'page']);
      status.say('  etcd (2 of 2) ...');
      screen.show(() => ['second', 'page', 'is longer']);
      expect(await terminal.lines()).to.deep.equal([
        'above',
        'second',
        'page',
        'is longer',
        'etcd (2 of 2) ...',
      ]);
    } finally {
      screen.end();
    }
    status.end();
    expect(await terminal.lines()).to.deep.equal(['above', 'second', 'page', 'is longer']);
  });

  it('is a line for each text if there is no terminal', () => {
    const written: string[] = [];
    const status = createStatusLine({ write: (text) => written.push(text) }, plain, false);
    status.say('  etcd ...');
    status.write('above\n');
    status.end();
    expect(written.join('')).to.equal('  etcd ...\nabove\n');
  });
});

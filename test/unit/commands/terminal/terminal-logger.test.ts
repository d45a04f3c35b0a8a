import { expect } from 'chai';
import { createTerminalLogger } from '../../../../src/commands/terminal/terminal-logger.ts';
import { logIfUnexpected } from '../../../../src/lib/logger.ts';

it("the terminal log shows an object's contents", () => {
  const written: string[] = [];
  const logger = createTerminalLogger({ write: (text) => void written.push(text) }, { cluster: 'lab' });
  logger.info({ migration: { vmid: 104, target: 'pve2' }, err: new Error('no\nway') }, 'Began');

  expect(written.join('')).to.equal(
    'Began (cluster: lab, migration: {"vmid":104,"target":"pve2"}, err: no way)\n',
  );
});

it('the terminal log shows where a programming error was thrown', () => {
  const written: string[] = [];
  const bug = new TypeError('x is undefined');
  logIfUnexpected(createTerminalLogger({ write: (text) => void written.push(text) }), bug);

  expect(written.join('')).to.equal(`Unexpected error (err: x is undefined)\n${bug.stack}\n`);
});

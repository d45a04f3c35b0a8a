import { expect } from 'chai';
import { createTerminalLogger } from '../../../../src/commands/terminal/terminal-logger.ts';

it("the terminal log shows an object's contents", () => {
  const written: string[] = [];
  const logger = createTerminalLogger({ write: (text) => void written.push(text) }, { cluster: 'lab' });
  logger.info({ migration: { vmid: 104, target: 'pve2' }, err: new Error('no\nway') }, 'Began');

  expect(written.join('')).to.equal(
    'Began (cluster: lab, migration: {"vmid":104,"target":"pve2"}, err: no way)\n',
  );
});

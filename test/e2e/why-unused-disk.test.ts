// @extended: It starts an API server for one message.

import { expect } from 'chai';
import { type CommandWorld, openCommandWorld } from '../support/maintenance/command-world.ts';
import { withOldDisk } from '../support/maintenance/old-storage.ts';

describe('kubectl cslb why, for a guest with an unused disk on a disabled storage,', function () {
  this.timeout(120_000);
  let world: CommandWorld;
  after(() => world.close());

  it('names the disk and its remedy', async () => {
    world = await openCommandWorld(withOldDisk({ storage: { disabled: true } }), { interval: '1m' });
    await world.pass(120_000);
    // The operator writes GuestReports in the background.
    let text = '';
    for (let attempt = 0; attempt < 100 && !text.includes('unused0'); attempt += 1)
      ({ text } = await world.run('why 100'));
    expect(text).to.include("its unused0 is on storage 'old', which is disabled. Enable the storage");
  });
});

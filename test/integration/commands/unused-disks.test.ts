// @extended: It runs many variants on the simulator.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { liveLabs, openLiveLab } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { OPERATOR_TOKEN } from '../../support/lab/balance-scenario.ts';
import { FAULTS, HIDING_TOKENS, withOldDisk } from '../../support/maintenance/old-storage.ts';
import { HA } from '../../support/maintenance/ordinary-clusters.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

const DRAIN =
  '{apiVersion: pve-cslb.io/v1alpha1, kind: NodeMaintenance, metadata: {name: lab}, spec: {clusterRef: {name: lab}, nodes: [NODE], action: Drain, migration: {containers: Restart}}}';
const ONLY_ON_PVE1 = { type: 'lvmthin', shared: false, nodes: ['pve1'] };

describe('with an unused disk on an old storage,', function () {
  this.timeout(60_000);
  const labs = liveLabs();

  async function open(...lab: Parameters<typeof withOldDisk>) {
    const { simulator } = await labs.start(withOldDisk(...lab));
    const { env } = openLiveLab(simulator, labs.folder, createVirtualClock(), OPERATOR_TOKEN);
    return async (...args: readonly string[]) => {
      const { code, stdout, stderr } = await runCslb(args, args.includes('--snapshot') ? {} : { env });
      return { code, text: `${stdout} ${stderr}`.replaceAll(/\s+/g, ' ') };
    };
  }

  /** Returns the previews of a drain from a snapshot and from an anonymised one, and the latter's file. */
  async function previewsOfSnapshots(cslb: Awaited<ReturnType<typeof open>>) {
    const [plain, anonymous] = [join(labs.folder, 'lab.json'), join(labs.folder, 'anonymous.json')];
    await cslb('snapshot', plain);
    await cslb('snapshot', '--anonymise', anonymous);
    const preview = async (file: string, node: string) =>
      (
        await cslb(
          'plan',
          '--snapshot',
          file,
          '--policy',
          labs.save('drain.yaml', DRAIN.replace('NODE', node)),
        )
      ).text;
    return {
      plain: await preview(plain, 'pve1'),
      anonymous: await preview(anonymous, 'node1'),
      file: readFileSync(anonymous, 'utf8'),
    };
  }

  for (const type of ['qemu', 'lxc'] as const) {
    for (const [storage, fact] of FAULTS) {
      it(`both kinds of snapshot say that the storage ${fact} (${type})`, async () => {
        const { plain, anonymous, file } = await previewsOfSnapshots(
          await open({ storage, guest: { type } }),
        );
        expect(plain).to.include(`its unused0 is on storage 'old', which ${fact}`);
        expect(anonymous).to.match(new RegExp(`its unused0 is on storage 'storage\\d', which ${fact}`));
        expect(file).to.not.match(/\bold\b/);
      });

      it(`cslb check says yes if the storage ${fact} (${type})`, async () => {
        const cslb = await open({ storage, guest: { type, ...HA } });
        const { code, text } = await cslb('check');
        expect(code, text).to.equal(0);
      });
    }

    for (const option of ['--like', '--clone']) {
      for (const storage of [ONLY_ON_PVE1, { disabled: true }, { deleted: true }]) {
        it(`cslb place ${option} names an empty node with the storage ${JSON.stringify(storage)} (${type})`, async () => {
          const { code, text } = await (await open({ storage, guest: { type } }))('place', option, '100');
          expect(code, text).to.equal(0);
          expect(text)
            .to.match(/^pve2 is the best node/)
            .and.not.match(/unused0|is not known/);
        });
      }
    }
  }

  for (const flags of [[], ['--anonymise']]) {
    it(`cslb check says yes after ${['cslb snapshot', ...flags].join(' ')} if a VM's storage is deleted`, async () => {
      const cslb = await open({ storage: { deleted: true }, guest: HA });
      const file = join(labs.folder, 'lab.json');
      await cslb('snapshot', ...flags, file);
      const { code, text } = await cslb('check', '--snapshot', file);
      expect(code, text).to.equal(0);
    });
  }

  it('cslb place does not bind a template to its node for a local unused disk', async () => {
    const cslb = await open({ storage: ONLY_ON_PVE1, guest: { template: true, status: 'stopped' } });
    expect((await cslb('place', '--like', '100')).text)
      .to.match(/^pve2 /)
      .and.not.include('are local to pve1');
  });

  for (const [title, acl] of Object.entries(HIDING_TOKENS)) {
    it(`no snapshot calls the storage deleted if the token ${title}`, async () => {
      const { plain, anonymous } = await previewsOfSnapshots(
        await open({ storage: {}, guest: { type: 'lxc' }, acl }),
      );
      for (const text of [plain, anonymous]) expect(text).to.include('the user lacks Datastore.Audit on it');
    });
  }

  it('cslb reboot proposes a shutdown if the storage is deleted', async () => {
    const { code, text } = await (await open({ storage: { deleted: true } }))('reboot', 'pve1', '--dry-run');
    expect(code, text).to.equal(0);
    expect(text).to.include('guestsThatCannotMove: Shutdown').and.include('remove unused0 from the VM');
  });
});

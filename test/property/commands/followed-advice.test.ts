// @extended: It is slow.

import { appendFileSync } from 'node:fs';
import { expect } from 'chai';
import fc from 'fast-check';
import { parse } from 'yaml';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { sampledRuns } from '../../support/properties/searches.ts';

const storages = [
  { name: 'ceph-vm', type: 'rbd', content: 'images,rootdir', shared: true },
  { name: 'local-lvm', type: 'lvmthin', content: 'images,rootdir' },
] as const;

/** Configurations that bind a guest to its node, whatever the permissions. */
const BONDS = {
  qemu: { Device: { hostpci0: '0000:02:00.0' }, Tie: { cicustom: 'user=local:snippets/init.yaml' } },
  lxc: { Device: { dev0: '/dev/ttyUSB0' }, Tie: { hookscript: 'local:snippets/hook.sh' } },
} as const;

const anyGuests = fc
  .array(
    fc.record({
      type: fc.constantFrom('qemu' as const, 'lxc' as const),
      node: fc.constantFrom('pve1', 'pve1', 'pve2', 'pve3'),
      storage: fc.constantFrom('local-lvm', 'local-lvm', 'local-lvm', 'ceph-vm'),
      bond: fc.constantFrom(undefined, undefined, 'Device' as const, 'Tie' as const),
      gib: fc.integer({ min: 1, max: 8 }),
    }),
    { minLength: 3, maxLength: 7 },
  )
  .map((drawn) =>
    drawn.map(
      ({ storage, bond, gib, ...guest }, position): GuestDocument => ({
        ...guest,
        vmid: 100 + position,
        cpus: 1,
        memory: '8Gi',
        demand: { cpu: 0.1, memory: `${gib}Gi` },
        disks: [{ storage, size: '8Gi' }],
        ...(bond && { config: BONDS[guest.type][bond] }),
      }),
    ),
  );

const anyConfig = fc
  .tuple(
    fc.constantFrom('strategy: Optimize\n', 'strategy: Cslb\n'),
    fc.constantFrom('', '', 'containers: never\n', 'containers: restart\n'),
  )
  .map((lines) => lines.join(''));

const oneLine = (text: string) => text.replaceAll(/\s+/g, ' ');
const numberIn = (text: string, pattern: RegExp) => Number(pattern.exec(oneLine(text))?.[1] ?? 0);
const countMovable = (plan: string) => numberIn(plan, /(\d+) of \d+ running guests can move/);

/** Returns the rows that name guests, each with its count and its VMIDs. */
function rowsOf(text: string) {
  return [...text.matchAll(/^ {3}- (.*(?:\n {5}.*)*)/gm)].map(([, row = '']) => ({
    vmids: [...row.matchAll(/\((\d{3})\)/g)].map(([, vmid]) => Number(vmid)),
    text: oneLine(row),
  }));
}

const boundRowsOf = (plan: string) => rowsOf(/can move\..*?(?:\n\n|$)/s.exec(plan)?.[0] ?? '');

describe('the first plan of a random small cluster', function () {
  this.timeout(600_000);
  const labs = liveLabs();

  /** Writes the settings that the text names into the files that it names, as a user would. */
  function follow(advice: string, config: string): void {
    const settings = parse(config);
    const text = oneLine(advice);
    for (const [, line = ''] of text.matchAll(/`((?!policy)\w+: [^`]+)` in the configuration file/g))
      Object.assign(settings, parse(line));
    const fields = [...text.matchAll(/`migration\.([^`]+)`/g)].map(([, field]) => `    ${field}\n`);
    const printed = /^ {2}apiVersion:.*/ms.exec(advice)?.[0];
    if (printed !== undefined) settings.policy = labs.save('policy.yaml', printed);
    else if (fields.length > 0) {
      const head = 'apiVersion: pve-cslb.io/v1alpha1\nkind: BalancePolicy\nmetadata: {name: lab}\n';
      settings.policy = labs.save('policy.yaml', `${head}spec:\n  clusterRef: {name: lab}\n  migration:\n`);
      appendFileSync(settings.policy, fields.join(''));
    }
    labs.save('config.yaml', JSON.stringify(settings));
  }

  it('gives each guest one reason, and frees the guests that it names if its advice is followed @sampled', async () => {
    const property = fc.asyncProperty(anyGuests, anyConfig, async (guests, config) => {
      const { env, clock } = await labs.start({ guests, storages });
      const args = ['plan', '--verbose', '--config-file', labs.save('config.yaml', config)];
      const plan = async () => {
        const { code, stdout, stderr } = await runCslb(args, { env, clock: clock() });
        expect(code, stderr).to.equal(0);
        return stdout;
      };
      const first = await plan();
      const bound = boundRowsOf(first);
      expect(
        bound.flatMap(({ vmids }) => vmids),
        first,
      ).to.have.length(guests.length - countMovable(first));
      const named = rowsOf(first).flatMap(({ vmids }) => vmids);
      expect(named, first).to.deep.equal([...new Set(named)]);
      expect(first).to.not.include('×');

      follow(/^To let .*/ms.exec(first)?.[0] ?? '', config);
      const promised = numberIn(first, /To let (\d+) guests? move/);
      expect(countMovable(await plan()), first).to.equal(countMovable(first) + promised);

      for (const { text, vmids } of bound.filter((row) => row.text.includes('would allow the move'))) {
        follow(text, config);
        const stillBound = boundRowsOf(await plan()).flatMap((row) => row.vmids);
        expect(
          stillBound.filter((vmid) => vmids.includes(vmid)),
          first,
        ).to.deep.equal([]);
      }
    });
    await fc.assert(property, { ...sampledRuns(12), endOnFailure: true });
  });
});

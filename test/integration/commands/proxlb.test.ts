// @extended: It is slow.
import { expect } from 'chai';
import { type LiveLab, liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';

const GUESTS = ['plb_ignore_zebra', 'plb_pin_pve1', 'plb_affinity_zebra', 'plb_affinity_zebra', 'other'].map(
  (tag, index) => ({
    vmid: 100 + index,
    type: 'qemu' as const,
    name: `${index < 2 ? 'Zebra' : 'okapi'}-${index}`,
    node: 'pve1',
    cpus: 2,
    memory: '10Gi',
    demand: { memory: '9Gi' },
    tags: [tag],
  }),
);

describe('the commands on a cluster that ProxLB has managed', () => {
  const labs = liveLabs();
  let lab: LiveLab;
  beforeEach(async () => {
    lab = await labs.start({ guests: GUESTS });
  });

  async function run(line: string, spec?: object) {
    const manifest = {
      apiVersion: 'pve-cslb.io/v1alpha1',
      kind: 'BalancePolicy',
      metadata: { name: 'lab' },
      spec: { clusterRef: { name: 'lab' }, strategy: 'Optimize', ...spec },
    };
    const policy = spec ? ['--policy', labs.save('policy.json', JSON.stringify(manifest))] : [];
    const { code, stdout, stderr } = await runCslb([...line.split(' '), ...policy], {
      env: lab.env,
      clock: lab.clock(),
    });
    expect(code, stderr).to.be.oneOf([0, 3]);
    return { stdout, text: (stdout + stderr).replaceAll(/\s+/g, ' ') };
  }

  const movedBy = ({ stdout }: { readonly stdout: string }) =>
    JSON.parse(stdout).migrations.map(({ vmid }: { vmid: number }) => vmid);

  for (const line of ['plan', 'balance --dry-run', 'check', 'place --memory 1Gi --cpus 1']) {
    it(`${line} names the tags unless it honours them`, async () => {
      expect((await run(line)).text).to.include(
        'not honoured (use --proxlb-tags): plb_affinity_zebra, plb_ignore_zebra, plb_pin_pve1',
      );
      expect((await run(`${line} --proxlb-tags`)).text).not.to.include('not honoured');
    });
  }

  it('balance migrates only the guest that the tags leave free', async () => {
    expect(movedBy(await run('balance --strategy Optimize --proxlb-tags -o json'))).to.deep.equal([104]);
  });

  it('balance migrates nothing with a policy that has no mode, and says why', async () => {
    expect((await run('balance', {})).text).to.include("set a policy's mode to Automatic");
    expect(lab.simulator.cluster.tasks()).to.deep.equal([]);
  });

  const PIN = { name: 'pin', type: 'Pin', guests: { names: ['zebra-?'] }, nodes: ['pve3'] };
  for (const [title, spec, moved] of [
    ['the tags', { placement: { proxlbTags: true } }, [104]],
    ['excluded names', { exclusions: { names: ['OKAPI-*'] } }, [100, 101]],
    ['the names in a rule', { tolerance: '100%', placement: { rules: [PIN] } }, [100, 101]],
  ] as const) {
    it(`plan follows ${title}, also in an anonymous snapshot`, async () => {
      const { stdout } = await run('snapshot --anonymise', spec);
      expect(stdout).not.to.match(/zebra|okapi|(?<!\+)pve1/i);
      expect(movedBy(await run('plan -o json', spec))).to.have.members(moved);
      expect(
        movedBy(await runCslb(['plan', '-o', 'json', '--snapshot', '-'], { stdin: stdout })),
      ).to.have.members(moved);
    });
  }

  it('place follows the name and the tags of the new guest', async () => {
    const place = 'place --memory 1Gi --cpus 1 -o json';
    const spec = { placement: { rules: [{ ...PIN, nodes: ['pve1'] }] } };
    expect((await run(place, spec)).stdout).not.to.include('pve1');
    expect((await run(`${place} --name zebra-9`, spec)).stdout).to.include('pve1');
    expect((await run(`${place} --tags plb_affinity_zebra --proxlb-tags`)).stdout).to.include('pve1');
  });

  it('plan warns about an excluded name that matches nothing', async () => {
    expect((await run('plan', { exclusions: { names: ['lion-*'] } })).text).to.include(
      '`names` has an entry that matches no guest: lion-*',
    );
  });
});

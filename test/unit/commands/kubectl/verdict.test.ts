// @extended: It is slow.
import { expect } from 'chai';
import { runKubectlCslb } from '../../../support/commands/run-kubectl-cslb.ts';
import { startPolicyServer } from '../../../support/kubernetes/policy-server.ts';
import { createPolicyWorld } from '../../../support/policies/policy-world.ts';

/** Returns the output for three nodes whose containers may not restart. pve1 has the most of them. */
async function linesOf(spec: object, ...args: readonly string[]): Promise<string> {
  const world = createPolicyWorld(3, 0);
  for (const vmid of [...world.proxmox.guests.keys()]) world.proxmox.removeGuest(vmid);
  for (let index = 0; index < 12; index += 1)
    world.proxmox.addGuest(100 + index, index < 10 ? 'pve1' : `pve${index - 8}`, { type: 'lxc' });
  world.apply('lab', { spec: { strategy: 'Optimize', ignoreBelow: '0%', ...spec } });
  await world.run(60_000);
  const server = await startPolicyServer();
  server.put(world.policy());
  const { stdout } = await runKubectlCslb(server, [...args, '--namespace', 'lab'], {
    clock: { ...world.clock },
  }).finally(() => server.close());
  return stdout;
}

async function outputOf(spec: object, ...args: readonly string[]): Promise<string> {
  return (await linesOf(spec, ...args)).replaceAll(/\s+/g, ' ');
}

describe('the verdict of kubectl cslb plan', () => {
  it('says that a cluster is balanced, and advises restarts only with --verbose', async () => {
    const spec = { tolerance: '100%' };
    expect(await outputOf(spec, 'plan'))
      .to.match(/^lab is balanced\./)
      .and.not.match(/restart/i);
    expect(await outputOf(spec, 'plan', '--verbose')).to.include('`migration.containers: Restart`');
  });

  it('is that of status, which spares a balanced cluster the advice too', async () => {
    expect(await outputOf({ tolerance: '100%' }, 'status'))
      .to.include('lab is balanced. None of 12 running guests can move.')
      .and.not.match(/restart/i);
  });

  for (const [situation, spec, balanced] of [
    ['a balanced cluster', { tolerance: '100%' }, 'True'],
    ['a dry run with a plan', { mode: 'DryRun', migration: { containers: 'Restart' } }, 'False'],
  ] as const)
    it(`has the imbalance's sentence once in status, for ${situation}`, async () => {
      const output = await outputOf(spec, 'status');
      expect(output.match(/The imbalance of/g), output).to.have.lengthOf(1);
      expect(output).to.include(`Balanced ${balanced}`);
    });

  it('has nothing on the line of status after the command that resumes the policy', async () => {
    expect(await linesOf({ suspend: true }, 'status')).to.match(/"suspend":false}}'\nThe next evaluation/);
  });

  it('names the setting that frees the guests once, as status does', async () => {
    for (const command of ['plan', 'status'])
      expect((await outputOf({ tolerance: '1%' }, command)).match(/containers: Restart/g)).to.have.lengthOf(
        1,
      );
  });

  it('says why a cluster stays imbalanced and what to set, before the figures', async () => {
    expect(await outputOf({ tolerance: '1%' }, 'plan'))
      .to.match(/^lab is not balanced, and no migration is planned\./)
      .and.match(
        /cannot leave .* it is a container .* set `migration.containers: Restart` .* The imbalance of/,
      );
  });

  for (const [situation, spec, phrase] of [
    ['a dry run', { mode: 'DryRun' }, 'This is a dry run'],
    [
      'a suspension',
      { suspend: true },
      `To resume: kubectl patch bpol lab --namespace lab --type merge --patch '{"spec":{"suspend":false}}'`,
    ],
    ['a closed window', { windows: [{ schedule: '0 3 1 6 *', duration: '1h' }] }, 'The next one opens at'],
    ['an exclusion that matches nothing', { exclusions: { nodes: ['pve9'] } }, 'pve9'],
  ] as const)
    it(`names ${situation} once, as status does`, async () => {
      for (const command of ['plan', 'status']) {
        const output = await outputOf({ tolerance: '100%', ...spec }, command);
        expect(output.split(phrase), output).to.have.length(2);
      }
    });
});

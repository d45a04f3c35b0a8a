import { expect } from 'chai';
import { withLocalTimes } from '../../../../src/presentation/relative-time.ts';
import { runKubectlCslb } from '../../../support/commands/run-kubectl-cslb.ts';
import { startPolicyServer } from '../../../support/kubernetes/policy-server.ts';
import { createPolicyWorld } from '../../../support/policies/policy-world.ts';

const TIMESTAMP = /\d{4}-\d\d-\d\dT\d\d:\d\d/;
const MORNINGS = [{ schedule: '0 10 * * *', duration: '4h', timeZone: 'Europe/Berlin' }];
const unmatchedRule = (name: string) => ({ name, type: 'AntiAffinity', guests: { names: [`${name}-*`] } });

/** Returns the output of a command for a policy that the operator has evaluated at midnight, UTC. */
async function outputOf(spec: object, args: readonly string[], timeZone = 'Europe/Berlin'): Promise<string> {
  const world = createPolicyWorld();
  world.apply('lab', { spec });
  await world.run(60_000);
  const server = await startPolicyServer();
  server.put(world.policy());
  const { stdout } = await runKubectlCslb(server, [...args, '--namespace', 'lab'], {
    clock: { ...world.clock },
    env: { TZ: timeZone },
  }).finally(() => server.close());
  return stdout;
}

const unwrapped = (text: string) => text.replaceAll(/\s+/g, ' ');

describe('the times that kubectl cslb prints', () => {
  const spec = { mode: 'Approve', windows: MORNINGS };

  for (const command of ['status', 'plan'])
    it(`give a window's opening and a plan's expiry in local time, with their distance, in ${command}`, async () => {
      expect(unwrapped(await outputOf(spec, [command])))
        .to.include(' opens at 10:00 CET (in 8h59m).')
        .and.match(/(until|expires at) 01:00 CET on Fri 2 Jan/)
        .and.match(/in (24h|23h59m)\)/)
        .and.not.match(TIMESTAMP);
    });

  it("follow the reader's time zone, and name the day if it is not today there", async () => {
    expect(unwrapped(await outputOf(spec, ['approve'], 'America/Chicago'))).to.include(
      'The next window opens in 8h59m, at 03:00 GMT-6 on Thu 1 Jan.',
    );
  });

  it("are those of the system if TZ is not a time zone's name", async () => {
    expect(unwrapped(await outputOf(spec, ['status'], ':/etc/localtime'))).to.match(
      /opens at \d\d:\d\d [^.]*\(in 8h59m\)\./,
    );
  });

  it('stay timestamps in JSON, which has the message of the condition', async () => {
    const { policies } = JSON.parse(await outputOf(spec, ['status', '--output', 'json']));
    expect(policies[0].message).to.include('the window that opens at 2026-01-01T09:00:00Z.');
  });
});

describe('withLocalTimes', () => {
  const reader = { now: Date.parse('2026-03-28T12:00:00Z'), timeZone: 'Europe/Berlin' };

  it('uses the offset of that day, and gives the year of a distant time', () => {
    expect(withLocalTimes('From 2026-03-29T20:00:00Z, since 2025-01-05T12:00:00Z.', reader)).to.equal(
      'From 22:00 CEST on Sun 29 Mar (in 32h), since 13:00 CET on Sun 5 Jan 2025 (447d ago).',
    );
  });

  for (const [what, text] of [
    ['a command in backquotes', 'Run `journalctl --since 2026-03-28T11:00:00Z -u pveproxy`.'],
    ["an annotation's value", 'kubectl annotate pvecluster lab pve-cslb.io/accept-harm=2026-03-28T11:00:00Z'],
    ['a quoted name', "The rule '2026-03-28T11:00:00Z' matches nothing."],
    ['text that is no time', 'It failed at 2026-13-45T99:00:00Z.'],
  ] as const)
    it(`leaves ${what} unchanged`, () => {
      expect(withLocalTimes(text, reader)).to.equal(text);
    });
});

describe('the warnings that kubectl cslb prints', () => {
  const placement = { rules: [unmatchedRule('dns'), unmatchedRule('web')] };

  for (const [situation, spec] of [
    ['waits for a window', { mode: 'Approve', windows: MORNINGS }],
    ['finds the cluster balanced', { tolerance: '100%' }],
  ] as const)
    for (const command of ['status', 'plan'])
      it(`each begin a line, once, in ${command} of a policy that ${situation}`, async () => {
        const output = await outputOf({ ...spec, placement, exclusions: { nodes: ['pve9'] } }, [command]);
        expect(output.match(/^Warning: In spec\.\w+, (rule '\w+')?/gm), output).to.deep.equal([
          'Warning: In spec.exclusions, ',
          "Warning: In spec.placement, rule 'dns'",
          "Warning: In spec.placement, rule 'web'",
        ]);
        expect(unwrapped(output).match(/In spec\./g)).to.have.length(3);
      });
});

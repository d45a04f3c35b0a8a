import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { parseScenario } from '../../../simulator/scenario/read-document.ts';
import { type Simulator, startSimulator } from '../../../simulator/simulator.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

const PAGE = readFileSync(new URL('../../../docs/guides/home-lab.md', import.meta.url), 'utf8');
/** Longer sleeps are the timeouts of requests, which need real time. */
const MAX_WAIT_MS = 30_000;
/** A command that waits sleeps at least this long, so that it sends fewer requests. */
const MIN_WAIT_MS = 16_000;

function blocksOf(language: string): readonly string[] {
  const blocks = [...PAGE.matchAll(/^```(.*?)\n(.*?)^```$/gms)];
  return blocks.filter((block) => block[1] === language).map(({ 2: text = '' }) => text);
}

/** Normalizes output so that line breaks and measured fractions do not matter. */
function shapeOf(output: string): string {
  return output
    .replaceAll(/\d+\.\d+|\d+ms/g, '0')
    .replaceAll(/\s+/g, ' ')
    .trim();
}

describe('docs/guides/home-lab.md', function () {
  this.timeout(300_000);
  const labs = liveLabs();
  let running: Simulator | undefined;
  afterEach(() => running?.stop());

  it('leads from init to a reboot of every node of its scenario, with the output that it shows', async () => {
    const { advance, ...time } = createVirtualClock();
    const [scenario = ''] = blocksOf('yaml scenario');
    const simulator = await startSimulator({ scenario: parseScenario(scenario), clock: time });
    running = simulator;
    await advance(60_000);
    async function sleep(milliseconds: number, signal?: AbortSignal): Promise<void> {
      if (milliseconds > MAX_WAIT_MS) return await systemClock.sleep(milliseconds, signal);
      signal?.throwIfAborted();
      await advance(Math.max(milliseconds, MIN_WAIT_MS));
    }
    const clock = { now: time.now, monotonic: time.monotonic, sleep };
    const commands = blocksOf('sh').flatMap((block) => block.split('\n'));
    async function type(command: string, more: readonly string[] = [], code = 0): Promise<string> {
      expect(commands).to.include(command);
      const words = command.replace('~', labs.folder).replace('pve1.example', simulator.url).split(' ');
      const typed = command === 'cslb reboot' ? { typed: ['y'] } : {};
      const run = await runCslb([...words.slice(1), ...more], {
        env: { HOME: labs.folder },
        clock,
        ...typed,
      });
      expect(run.code, `${command}\n${run.stdout}${run.stderr}`).to.equal(code);
      return shapeOf(`${run.stdout} ${run.stderr}`);
    }
    const [stuck, plan, , rebootPreview, drainPreview] = blocksOf('text').map(shapeOf);
    const [, , progress = ''] = blocksOf('text');
    const [policy = ''] = blocksOf('yaml');
    const configFile = join(labs.folder, '.config/cslb/config.yaml');
    const policyFile = join(labs.folder, '.config/cslb/policy.yaml');

    await type('cslb init pve1.example --maintenance', [
      ...['--yes', '--endpoint', simulator.url],
      ...['--password-file', labs.save('password', 'sesame')],
      ...['--ca-file', labs.save('ca.pem', simulator.caCertificate)],
    ]);
    expect(await type('cslb plan')).to.include(stuck);

    writeFileSync(policyFile, policy);
    appendFileSync(configFile, `policy: ${policyFile}\n`);
    expect(await type('cslb plan')).to.include(plan);

    writeFileSync(policyFile, policy.replace('DryRun', 'Automatic'));
    writeFileSync(configFile, readFileSync(configFile, 'utf8').replace(/^dry_run.*/m, ''));
    const balanced = await type('cslb balance --config-file ~/.config/cslb/config.yaml');
    // Some of the lines go to stderr, so their order is not compared.
    for (const line of progress.split('\n')) expect(balanced, balanced).to.include(shapeOf(line));
    await advance(60_000);

    expect(await type('cslb drain pve3 --dry-run', [], 3)).to.include(drainPreview);
    expect(await type('cslb reboot --dry-run')).to.include(rebootPreview);
    expect(await type('cslb reboot')).to.include('every selected node has rebooted');
    expect(simulator.cluster.guests().filter(({ status }) => status !== 'running')).to.deep.equal([]);
  });
});

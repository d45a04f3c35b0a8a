import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { readFlags } from '../../../src/commands/operator/flags.ts';
import { healthRoutes } from '../../../src/commands/operator/health.ts';
import { DEFAULT_LEASE_TIMING } from '../../../src/kubernetes/leader/lease-timing.ts';
import { parseDuration } from '../../../src/lib/duration.ts';
import { PLANNING_CPU_MS } from '../../../src/plan-worker/planning-time.ts';
import { MAX_CLUSTER_BYTES } from '../../../src/proxmox/responses/memory-budget.ts';

const PAGE = readFileSync(
  new URL('../../../helm/pve-cslb-operator/README.md', import.meta.url),
  'utf8',
).replaceAll(/\s+/g, ' ');

/** Returns the pattern's first capture group in the page. */
function said(pattern: RegExp): string {
  const [, found] = pattern.exec(PAGE) ?? [];
  if (found === undefined) throw new Error(`helm/pve-cslb-operator/README.md does not say ${pattern}.`);
  return found;
}

async function healthStatus(lagMs: number, renewalAgeMs: number): Promise<number | undefined> {
  const pages = healthRoutes({
    eventLoop: { lagMs: () => lagMs },
    operator: { readiness: () => [] },
    lease: {
      elector: { renewalAgeMs: () => renewalAgeMs },
      leaseDurationMs: DEFAULT_LEASE_TIMING.leaseDurationMs,
    },
    signal: new AbortController().signal,
  });
  return (await pages['/healthz']?.())?.status;
}

describe('helm/pve-cslb-operator/README.md', () => {
  it('has the defaults of the leader election', () => {
    const defaultOf = (flag: string) =>
      parseDuration(said(new RegExp(`\`--leader-election-${flag}\` \\| (\\w+) `)));
    expect({
      retryPeriodMs: defaultOf('retry-period'),
      renewDeadlineMs: defaultOf('renew-deadline'),
      leaseDurationMs: defaultOf('lease-duration'),
    }).to.deep.equal(DEFAULT_LEASE_TIMING);
  });

  it('has the ports', () => {
    const defaults = readFlags(['--leader-elect=false'], {});
    expect(`:${said(/port (\d+) \(`--health-address`/)}`).to.equal(`:${defaults.healthAddress?.port}`);
    expect(`:${said(/port (\d+) \(`--metrics-address`/)}`).to.equal(`:${defaults.metricsAddress?.port}`);
  });

  it('reports when /healthz fails', async () => {
    const lagMs = 1_000 * Number(said(/timers fire less than (\d+) s late/));
    const lateMs = 1_000 * Number(said(/within the lease duration and (\d+) s more/));
    const renewalAgeMs = DEFAULT_LEASE_TIMING.leaseDurationMs + lateMs;

    expect(await healthStatus(lagMs, renewalAgeMs)).to.equal(200);
    expect(await healthStatus(lagMs + 1, renewalAgeMs)).to.equal(503);
    expect(await healthStatus(lagMs, renewalAgeMs + 1)).to.equal(503);
  });

  it('has the limits of a plan and of what is read at the same time', () => {
    expect(1_000 * Number(said(/CPU time for one plan \| (\d+) seconds/))).to.equal(PLANNING_CPU_MS);
    expect(2 ** 20 * Number(said(/of one cluster in memory \| (\d+) MiB/))).to.equal(MAX_CLUSTER_BYTES);
  });
});

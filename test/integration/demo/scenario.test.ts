// @extended: It is slow.

import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { parse } from 'yaml';
import { tokenOf } from '../../../scripts/demo/simulated-cluster.ts';
import { LAB, valuesPath } from '../../../scripts/demo/values.ts';
import { parseScenario } from '../../../simulator/scenario/read-document.ts';
import { type Simulator, startSimulator } from '../../../simulator/simulator.ts';
import { API_VERSION } from '../../../src/api/resource.ts';
import { validatePolicy } from '../../../src/api/validation/validate-manifest.ts';
import type { BalanceSettings, Plan } from '../../../src/balancing/model/plan.ts';
import { makePlan } from '../../../src/balancing/planner.ts';
import { silentLogger } from '../../../src/lib/logger.ts';
import { balanceSettings } from '../../../src/policy/settings.ts';
import { createProxmoxClient } from '../../../src/proxmox/client/client.ts';
import { createProxmoxCluster, type ProxmoxCluster } from '../../../src/proxmox/proxmox-cluster.ts';
import { searchUnless } from '../../support/properties/searches.ts';
import { createVirtualClock, type VirtualClock } from '../../support/virtual-time/virtual-clock.ts';

const SCENARIO = fileURLToPath(new URL('../../../scripts/demo/scenario.yaml', import.meta.url));
const MAX_RUNS = 10;

/** The lab of the demo in one process and on one clock, without an operator. */
interface World {
  readonly clock: VirtualClock;
  readonly simulator: Simulator;
  readonly proxmox: ProxmoxCluster;
  readonly settings: BalanceSettings;
}

async function inWorld<T>(work: (world: World) => Promise<T>): Promise<T> {
  const document = parseScenario(readFileSync(SCENARIO, 'utf8'));
  const clock = createVirtualClock();
  const simulator = await startSimulator({ scenario: { ...document, speed: 1 }, clock });
  try {
    const proxmox = createProxmoxCluster(
      createProxmoxClient({
        endpoints: [simulator.url],
        credentials: { kind: 'Token', ...tokenOf(document) },
        caCertificates: simulator.caCertificate,
        requestTimeoutMs: 30_000,
        clock,
        logger: silentLogger,
      }),
    );
    try {
      return await work({ clock, simulator, proxmox, settings: settingsOfPolicy() });
    } finally {
      await proxmox.close();
    }
  } finally {
    await simulator.stop();
  }
}

function settingsOfPolicy(): BalanceSettings {
  const { policies } = parse(readFileSync(valuesPath('pve-cslb-policies'), 'utf8'));
  const validation = validatePolicy({
    apiVersion: API_VERSION,
    kind: 'BalancePolicy',
    metadata: { name: LAB },
    spec: policies[LAB].spec,
  });
  if (validation.kind !== 'Valid') throw new Error('the policy is not valid');
  return balanceSettings(validation.object.spec);
}

/** Plans and executes every `secondsBetween` until there is nothing to execute. Returns all plans. */
async function balance(
  { clock, proxmox, settings, simulator }: World,
  secondsBetween: number,
): Promise<Plan[]> {
  const { signal } = new AbortController();
  const plans: Plan[] = [];
  while (plans.length < MAX_RUNS) {
    const { cluster } = await proxmox.readInventory(signal);
    const plan = makePlan(cluster, settings);
    plans.push(plan);
    if (plan.migrations.length === 0) break;
    for (const migration of plan.migrations) {
      const answer = await proxmox.startMigration(
        { ...migration, node: migration.source },
        signal,
        () => true,
      );
      expect(answer.kind).to.equal('Accepted');
    }
    do await clock.advance(secondsBetween * 1_000);
    while (simulator.cluster.guests().some(({ lock }) => lock !== undefined));
    expect(simulator.cluster.tasks().every(({ exitStatus }) => exitStatus === 'OK')).to.equal(true);
  }
  return plans;
}

describe("the demo's scenario", () => {
  // These values cover the operator's 10 s interval in simulated time, and shorter and much longer ones.
  for (const seconds of [180, 200, 220, 400, 900]) {
    it(`is badly skewed and balanced after 6 to 12 live migrations, evaluated every ${seconds} s${searchUnless(seconds === 200)}`, () =>
      inWorld(async (world) => {
        const plans = await balance(world, seconds);
        const migrations = plans.flatMap((plan) => plan.migrations);
        expect(world.settings.strategy).to.equal('Optimize');
        expect(plans[0]?.imbalance.value).to.be.greaterThan(0.5);
        expect(plans.at(-1)).to.have.nested.property('result.kind', 'Balanced');
        expect(migrations.length).to.be.within(6, 12);
        // Optimize restarts no container if moving VMs is enough.
        expect(new Set(migrations.map(({ type }) => type))).to.have.keys('qemu');
        expect(world.simulator.cluster.violations()).to.deep.equal([]);
      }));
  }

  it('has at least five nodes and sixty guests of both types', () =>
    inWorld(async ({ simulator }) => {
      const guests = simulator.cluster.guests();
      expect(simulator.cluster.nodes().length).to.be.at.least(5);
      expect(guests).to.have.lengthOf(60);
      expect(new Set(guests.map(({ type }) => type))).to.have.keys('qemu', 'lxc');
    }));
});

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { Simulator, SimulatorOptions } from '../../../simulator/simulator.ts';
import type { Clock } from '../../../src/lib/clock.ts';
import { runningSimulators } from '../simulator/running-simulators.ts';
import { OPERATOR_TOKEN } from '../simulator/scenarios.ts';
import { commandClock } from '../virtual-time/command-clock.ts';
import type { VirtualClock } from '../virtual-time/virtual-clock.ts';

/** A simulated cluster, and what a command needs to connect to it. */
export interface LiveLab {
  readonly simulator: Simulator;
  /** Environment variables with everything that a connection needs. */
  readonly env: Readonly<Record<string, string>>;
  /** Lets time pass in the cluster. */
  advance(milliseconds: number): Promise<void>;
  /** Returns a clock for a command. Sleeping calls `wait`, which by default advances the cluster's time. */
  clock(wait?: (milliseconds: number) => Promise<void>): Clock;
}

export interface LiveLabs {
  /** A directory for the current test's files. */
  readonly folder: string;
  save(name: string, text: string): string;
  start(changes?: Partial<ScenarioDocument>, options?: Partial<SimulatorOptions>): Promise<LiveLab>;
}

/** Provides each test with a directory and with simulated clusters whose statistics have settled. */
export function liveLabs(): LiveLabs {
  const simulators = runningSimulators();
  let folder = '';
  let labCount = 0;
  beforeEach(() => {
    labCount = 0;
    folder = mkdtempSync(join(tmpdir(), 'cslb-live-'));
  });
  afterEach(() => rmSync(folder, { recursive: true, maxRetries: 10 }));

  function save(name: string, text: string): string {
    const file = join(folder, name);
    writeFileSync(file, text);
    return file;
  }

  return {
    get folder() {
      return folder;
    },
    save,
    async start(changes, options) {
      const simulator = await simulators.start(changes, options);
      await simulators.clock.advance(60_000);
      const lab = openLiveLab(simulator, folder, simulators.clock);
      labCount += 1;
      // A test's clusters have one name and different CAs, so they cannot share a state.
      const env = { ...lab.env, XDG_STATE_HOME: join(folder, `state-${labCount}`) };
      return labCount === 1 ? lab : { ...lab, env };
    },
  };
}

/** @param folder for the CA certificate and whatever a command stores */
export function openLiveLab(
  simulator: Simulator,
  folder: string,
  { advance }: VirtualClock,
  token = OPERATOR_TOKEN,
): LiveLab {
  const certificate = join(folder, 'ca.pem');
  writeFileSync(certificate, simulator.caCertificate);
  const env = {
    CSLB_PROXMOX_NODE: simulator.url,
    CSLB_TOKEN_ID: token.id,
    CSLB_TOKEN_SECRET: token.secret,
    CSLB_CA_FILE: certificate,
    XDG_STATE_HOME: join(folder, 'state'),
  };
  return { simulator, env, advance, clock: (wait = advance) => commandClock(simulator.clock, wait) };
}

import process from 'node:process';
import { Counter, type Registry } from 'prom-client';
import type { Clock } from '../../lib/clock.ts';
import { registerGauges } from './read-gauge.ts';

/** Registers the process metrics under the standard Prometheus names. */
export function registerProcessMetrics(
  registry: Registry,
  version: string,
  clock: Clock,
  eventLoopLagMs: () => number,
): void {
  const startTime = clock.now() / 1_000 - process.uptime();
  new Counter({
    name: 'process_cpu_seconds_total',
    help: 'The CPU time that the process has used, in seconds.',
    registers: [registry],
    collect() {
      const { user, system } = process.cpuUsage();
      this.reset();
      this.inc((user + system) / 1_000_000);
    },
  });
  registerGauges(registry, {
    process_resident_memory_bytes: {
      help: 'The memory that the process holds, in bytes.',
      read: () => process.memoryUsage.rss(),
    },
    process_start_time_seconds: {
      help: 'When the process started, in seconds since the epoch.',
      read: () => startTime,
    },
    pve_cslb_event_loop_lag_seconds: {
      help: 'How late the timers of the process fire at the moment, in seconds.',
      read: () => eventLoopLagMs() / 1_000,
    },
    pve_cslb_build_info: {
      help: 'Is always 1. The label has the version that runs.',
      labels: ['version'],
      read: () => [{ labels: { version }, value: 1 }],
    },
  });
}

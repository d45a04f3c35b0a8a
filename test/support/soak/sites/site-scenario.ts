import {
  FIRST_VMID,
  NODE_MEMORY_MIB,
  nodeName,
  nodeSizes,
  type Trace,
} from '../../../../bench/time/trace.ts';
import type { ScenarioDocument } from '../../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../../simulator/scenario/guest-document.ts';
import { DAY_MS } from '../../../../src/lib/duration.ts';
import { ordinaryCluster, vm } from '../../maintenance/ordinary-clusters.ts';
import type { Chance } from './calendar.ts';
import { TEMPLATE_VMID } from './site-life.ts';
import type { Site } from './sites.ts';

/** Returns a site's cluster under a load. A load that is shorter than `days` and a day of history is repeated. */
export function siteScenario(site: Site, load: Trace, days: number, chance: Chance): ScenarioDocument {
  const length = ((days + 1) * DAY_MS) / 1_000 / load.stepSeconds;
  const guests = traceGuests(load, length).map((guest, position) => ({
    ...guest,
    ...site.traitsOf(position, chance),
  }));
  const nodes = traceNodes(load).map((node) => ({ ...node, cpus: site.nodeCpus ?? node.cpus }));
  const template = vm(TEMPLATE_VMID, nodeName(0), 8, { cpus: 4, template: true });
  const { migrationBandwidth } = site;
  return ordinaryCluster([...guests, template], { nodes, migrationBandwidth, taskRetention: 300 });
}

/** Returns the VMs of a trace, on shared storage. Their load is repeated until it has `length` steps. */
export function traceGuests({ guests, stepSeconds }: Trace, length: number): readonly GuestDocument[] {
  const series = (values: readonly number[], amountOf: (value: number) => number) => ({
    steps: Array.from({ length }, (_, step) => ({
      at: `${step * stepSeconds}s`,
      value: amountOf(values[step % values.length] ?? 0),
    })).filter(({ value }, step, all) => value !== all[step - 1]?.value),
  });
  return guests.map(({ node, cpus, memoryMiB, cpuPermille, heldMiB }, position) => {
    const demand = {
      cpu: series(cpuPermille, (permille) => (cpus * permille) / 1_000),
      memory: series(heldMiB, (mebibytes) => Math.round(mebibytes * 2 ** 20)),
    };
    const own = { cpus, memory: `${memoryMiB}Mi`, demand, uptime: '240h', config: { onboot: 1 } };
    return vm(FIRST_VMID + position, nodeName(node), 1, own);
  });
}

export function traceNodes(trace: Trace) {
  return nodeSizes(trace).map(({ cpus, memoryGiB }, position) => ({
    name: nodeName(position),
    cpus,
    memory: `${memoryGiB}Gi`,
    uptime: '240h',
    base: { cpu: 0, memory: `${NODE_MEMORY_MIB}Mi` },
    bootTime: '3m',
  }));
}

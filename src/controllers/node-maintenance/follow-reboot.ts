import type { MaintainedNode } from '../../api/generated/node-maintenance.ts';
import { someOf } from '../../lib/listing.ts';
import { ifNodeAnswers } from '../../lib/local-fault.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { keepsKernel } from './candidates.ts';
import type { MaintenanceCycle } from './maintenance-cycle.ts';
import { type RebootStep, whileRebooting, whileSettling } from './next-step.ts';
import { inState, isRebooting } from './node-entries.ts';
import type { Why } from './obstacles.ts';
import { AT_ONCE_MS, REBOOT_POLL_MS } from './poll-intervals.ts';
import { readLostInterfaces, readRebooting, readSettling } from './reboot.ts';
import { report } from './report.ts';
import { readStopped, requestStart } from './restart-guests.ts';
import { recordHold } from './restored-reboot.ts';

/** Tracks a node from its reboot request until it is back in service. Returns the requeue delay. */
export async function followReboot(cycle: MaintenanceCycle, node: MaintainedNode): Promise<number> {
  const { record, proxmox, signal, clock } = cycle;
  await recordHold(cycle, node.name);
  const { reboot } = record.status;
  if (node.state === 'Rebooting' && reboot) {
    const facts = await readRebooting(cycle, node, reboot);
    return await carryOut(cycle, node, whileRebooting(node, facts, clock.now()));
  }
  const inventory = await proxmox.readInventory(signal, cycle.ended);
  let facts = readSettling(cycle, node, reboot, inventory);
  if (facts.missing.length + facts.unfinished.length === 0 && reboot) {
    const { toStart, unfinished } = await readStopped(cycle, reboot, inventory);
    const lost = await readLostInterfaces(cycle, reboot);
    facts = { ...facts, toStart, unfinished: [...unfinished, ...lost] };
  }
  const lacking = [...facts.missing, ...facts.unfinished];
  return await carryOut(cycle, node, whileSettling(node, facts, clock.now()), lacking);
}

/**
 * Executes one step of a reboot.
 *
 * @param lacking Messages that explain why the node is not back in service yet.
 */
async function carryOut(
  cycle: MaintenanceCycle,
  node: MaintainedNode,
  step: RebootStep,
  lacking: readonly string[] = [],
): Promise<number> {
  const { proxmox, clock, signal, record } = cycle;
  const { name } = node;
  const now = clock.now();
  // Keeping `node` set blocks policies until the next node is chosen.
  const reached = { node: name, pauseMs: AT_ONCE_MS };
  switch (step.kind) {
    case 'NotReceived': {
      // The kernel fields are cleared, so that the new kernel still makes the node due.
      const { rebootTime: _, kernelBefore: __, kernelInstalled: ___, ...entry } = node;
      const event = `${name} did not receive the request to reboot.`;
      return await report(cycle, { ...reached, entry: inState(entry, 'Drained', now), event });
    }
    case 'Booted':
      return await report(cycle, {
        ...reached,
        entry: inState(node, 'Settling', now),
        event: `${name} has booted.`,
      });
    case 'StartGuests':
      await requestStart(cycle, node, step.vmids);
      return await report(cycle, { node: name, pauseMs: REBOOT_POLL_MS });
    case 'Finish': {
      const kernelAfter = (await ifNodeAnswers(proxmox.readKernels(name, signal)))?.running;
      // The entry may still have `kernelAfter` from an earlier reboot.
      const { kernelAfter: _, ...entry } = node;
      const done = { ...entry, doneTime: formatTime(now), ...(kernelAfter && { kernelAfter }) };
      const notes = keepsKernel(done) ? [describeKept(done)] : [];
      const state = record.status.away?.length ? 'Returning' : 'Done';
      return await report(cycle, {
        ...reached,
        entry: inState(done, state, now, { notes }),
        change: ({ reboot: __, ...status }) => status,
        event: [`${name} is back${kernelAfter ? `, with the kernel ${kernelAfter}` : ''}.`, ...notes].join(
          ' ',
        ),
      });
    }
    case 'Fail':
      return await failNode(cycle, node, step.why);
    case 'Follow': {
      const entry = inState(node, node.state, now, { notes: lacking });
      return await report(cycle, { node: name, entry, pauseMs: REBOOT_POLL_MS });
    }
  }
}

/** Marks the node as failed until it recovers or a user requests a retry. */
export async function failNode(
  cycle: MaintenanceCycle,
  node: MaintainedNode,
  { reason, message }: Why,
): Promise<number> {
  let event = message;
  if (isRebooting(node)) {
    const { guests = [] } = cycle.record.status.reboot ?? {};
    // These guests stay down until the maintenance continues.
    if (guests.length > 0) event += ` Guests that its reboot shuts down: ${someOf(guests.map(String))}.`;
  }
  const entry = inState(node, 'Failed', cycle.clock.now(), { why: { reason, message: event } });
  return await report(cycle, { entry, event, pauseMs: AT_ONCE_MS });
}

function describeKept({ name, kernelAfter, kernelInstalled }: MaintainedNode): string {
  return `It booted ${kernelAfter} again although ${kernelInstalled} is installed, so the operator reboots it for no other kernel. If the old kernel is pinned, run \`proxmox-boot-tool kernel unpin\` on ${name}; otherwise \`proxmox-boot-tool refresh\` says what is wrong. Then reboot it yourself or set the annotation pve-cslb.io/retry-nodes.`;
}

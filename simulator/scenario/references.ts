import { OperatorError } from '../../src/lib/errors.ts';
import { parseCalendarEvent } from './calendar-event.ts';
import type { JudgeSpecification } from './document.ts';
import type { EventDocument } from './event-document.ts';
import { appliesTo } from './harm-document.ts';
import type { Scenario } from './scenario.ts';
import { TIME } from './values.ts';

/**
 * Throws `InvalidInput` if a scenario refers to an undefined node, guest or other object, or defines one
 * twice.
 */
export function checkReferences(scenario: Scenario, events: readonly EventDocument[]): void {
  const nodes = new Set<string>();
  for (const node of scenario.nodes) {
    if (nodes.has(node.name)) throw invalidScenario(`nodes: there are two nodes '${node.name}'`);
    nodes.add(node.name);
  }
  const vmids = checkGuests(scenario, nodes);
  for (const { guest, target } of scenario.replication) {
    if (!vmids.has(guest)) throw invalidScenario(`replication: there is no guest ${guest}`);
    if (!nodes.has(target)) throw invalidScenario(`replication of ${guest}: there is no node '${target}'`);
  }
  for (const { id, node, schedule } of scenario.backupJobs) {
    if (!parseCalendarEvent(schedule))
      throw invalidScenario(`backup job '${id}': the simulator cannot read the schedule '${schedule}'`);
    if (node !== undefined && !nodes.has(node))
      throw invalidScenario(`backup job '${id}': there is no node '${node}'`);
  }
  for (const each of [...scenario.ha.groups, ...scenario.ha.rules]) {
    const named = 'nodes' in each ? [...each.nodes.keys()] : [];
    const unknown = named.find((node) => !nodes.has(node));
    if (unknown !== undefined)
      throw invalidScenario(`ha: '${each.name}' names no node of the cluster: '${unknown}'`);
  }
  const unknown = scenario.ceph?.nodes?.find((node) => !nodes.has(node));
  if (unknown !== undefined) throw invalidScenario(`ceph: there is no node '${unknown}'`);
  const {
    nodes: withCeph = [...nodes],
    monitors = [],
    managers = [],
    metadataServers = [],
  } = scenario.ceph ?? {};
  const stray = [...monitors, ...managers, ...metadataServers].find((node) => !withCeph.includes(node));
  if (stray !== undefined) throw invalidScenario(`ceph: '${stray}' is not one of its nodes`);
  checkEvents(scenario, events, nodes, vmids);
  if (scenario.judge) checkJudge(scenario.judge, nodes, vmids);
}

function checkJudge(
  { rules, drained, mayStop }: JudgeSpecification,
  nodes: ReadonlySet<string>,
  vmids: ReadonlySet<number>,
): void {
  for (const rule of rules) {
    const guest = rule.guests.find((vmid) => !vmids.has(vmid));
    if (guest !== undefined)
      throw invalidScenario(`judge: '${rule.name}' names no guest of the cluster: ${guest}`);
  }
  const unknown = mayStop.find((vmid) => !vmids.has(vmid));
  if (unknown !== undefined)
    throw invalidScenario(`judge: mayStop names no guest of the cluster: ${unknown}`);
  const named = [...drained, ...rules.flatMap((rule) => (rule.type === 'on' ? rule.nodes : []))];
  const node = named.find((name) => !nodes.has(name));
  if (node !== undefined) throw invalidScenario(`judge: there is no node '${node}'`);
}

function checkGuests(scenario: Scenario, nodes: ReadonlySet<string>): ReadonlySet<number> {
  const storages = new Set(scenario.storages.map((storage) => storage.name));
  const pools = new Set(scenario.pools.map((pool) => pool.name));
  const groups = new Set(scenario.ha.groups.map((group) => group.name));
  const vmids = new Set<number>();
  for (const guest of scenario.guests) {
    const place = `guest ${guest.vmid}`;
    if (vmids.has(guest.vmid)) throw invalidScenario(`guests: there are two guests ${guest.vmid}`);
    vmids.add(guest.vmid);
    if (!nodes.has(guest.node)) throw invalidScenario(`${place}: there is no node '${guest.node}'`);
    if (guest.pool !== undefined && !pools.has(guest.pool)) {
      throw invalidScenario(`${place}: there is no pool '${guest.pool}'`);
    }
    if (guest.type === 'lxc' && guest.status === 'paused') {
      throw invalidScenario(`${place}: a container cannot be paused`);
    }
    const disk = guest.disks.find((each) => !storages.has(each.storage));
    if (disk) throw invalidScenario(`${place}: there is no storage '${disk.storage}'`);
    const group = guest.ha?.group;
    if (group !== undefined && !groups.has(group))
      throw invalidScenario(`${place}: there is no HA group '${group}'`);
  }
  return vmids;
}

function checkEvents(
  scenario: Scenario,
  events: readonly EventDocument[],
  nodes: ReadonlySet<string>,
  vmids: ReadonlySet<number>,
): void {
  for (const event of events) {
    const problem =
      unknownNode(event, nodes) ??
      unknownGuest(event, vmids) ??
      missingInCluster(event, scenario) ??
      impossibleForGuest(event, scenario) ??
      useOfDestroyedGuest(event, events);
    if (problem !== undefined) throw invalidScenario(`event at ${event.at}: ${problem}`);
  }
}

function unknownNode(event: EventDocument, nodes: ReadonlySet<string>): string | undefined {
  const node =
    event.nodeOffline ??
    event.nodeOnline ??
    event.reboot ??
    event.panic ??
    event.failBoot ??
    event.closeListener ??
    event.openListener ??
    event.allowStarts ??
    event.repairNode ??
    (
      event.maintenance ??
      event.slowNode ??
      event.freezeStatistics ??
      event.failStarts ??
      event.installKernel ??
      event.halfInstallKernel ??
      event.detach ??
      event.backupJob ??
      event.bulkShutdown ??
      event.harm ??
      event.bootFault
    )?.node;
  const bulk = event.migrateAll ?? event.bulkMigrate;
  const unknown = [node, bulk?.node, bulk?.target].find((name) => name !== undefined && !nodes.has(name));
  return unknown === undefined ? undefined : `there is no node '${unknown}'`;
}

function guestsOf(event: EventDocument): readonly number[] {
  const { failNextMigration, failStarts, lock, backup, demand, haServiceState, user, harm, harmGuest } =
    event;
  const action =
    failNextMigration ?? failStarts ?? lock ?? backup ?? demand ?? haServiceState ?? event.failReplication;
  const vmid = event.unlock ?? (action ?? event.snapshot ?? user ?? harm ?? harmGuest)?.vmid;
  return (event.backupJob ?? event.bulkMigrate)?.guests ?? (vmid === undefined ? [] : [vmid]);
}

function unknownGuest(event: EventDocument, vmids: ReadonlySet<number>): string | undefined {
  const unknown = guestsOf(event).find((vmid) => !vmids.has(vmid));
  return unknown === undefined ? undefined : `there is no guest ${unknown}`;
}

function missingInCluster(event: EventDocument, scenario: Scenario): string | undefined {
  const { cephWarning, cephError, cephFlags, oldCephKeys, bootFault } = event;
  const needsCeph =
    (cephWarning ?? cephError ?? cephFlags ?? oldCephKeys) !== undefined || bootFault?.osdsDown;
  if (needsCeph && !scenario.ceph) return 'the cluster has no ceph';
  const bridge = bootFault?.missingBridge;
  if (
    bridge !== undefined &&
    !scenario.networks.some(({ name, type }) => name === bridge && type !== 'vnet')
  ) {
    return `there is no bridge '${bridge}'`;
  }
  const listener = event.closeListener ?? event.openListener;
  if (listener !== undefined && scenario.listen !== 'perNode' && listener !== scenario.nodes[0]?.name) {
    return `'${listener}' has no port of its own without listen: perNode`;
  }
  return undefined;
}

function impossibleForGuest(event: EventDocument, { guests }: Scenario): string | undefined {
  const change = event.user?.action ?? (event.harm ?? event.harmGuest)?.effect;
  if (change === undefined) return undefined;
  const guest = guests.find(({ vmid }) => guestsOf(event).includes(vmid));
  if (guest === undefined || appliesTo(guest.type, change)) return undefined;
  return `'${change}' is not possible for container ${guest.vmid}`;
}

function useOfDestroyedGuest(event: EventDocument, events: readonly EventDocument[]): string | undefined {
  if (event.user?.action !== 'destroy') return undefined;
  const { vmid } = event.user;
  const isLater = ({ at }: EventDocument) => TIME.fill(at) > TIME.fill(event.at);
  const later = events.find((each) => isLater(each) && guestsOf(each).includes(vmid));
  return later && `guest ${vmid} is destroyed, but the event at ${later.at} needs it`;
}

function invalidScenario(problem: string): OperatorError {
  return new OperatorError('InvalidInput', `The scenario is wrong at ${problem}.`);
}

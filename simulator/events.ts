import type { Control } from './control.ts';
import type { Fault, FaultEffect } from './http/faults.ts';
import type { FaultSpecification, ScenarioEvent } from './scenario/event-document.ts';

/** Executes a scenario event. */
export function applyEvent(control: Control, event: ScenarioEvent): void {
  applyToNodes(control, event);
  applyToGuests(control, event);
  applyHarm(control, event);
  applyToCeph(control, event);
  if (event.bulkShutdown)
    control.runTask({ ...event.bulkShutdown, type: 'bulk-shutdown', id: '', user: 'root@pam' });
  const { migrateAll: all, bulkMigrate: bulk } = event;
  if (all) control.migrateAll(all.node, all.target);
  if (bulk) control.bulkMigrate(bulk.node, bulk.guests, bulk.target);
  if (event.disarmHa) control.disarmHa(event.disarmHa === 'off' ? undefined : event.disarmHa);
  if (event.options) control.setOptions(event.options);
  if (event.revokeToken !== undefined) control.revokeToken(event.revokeToken);
  if (event.expireTickets) control.expireTickets();
  if (event.disableUser !== undefined) control.setUserEnabled(event.disableUser, false);
  if (event.enableUser !== undefined) control.setUserEnabled(event.enableUser, true);
  if (event.fault) control.addFault(faultOf(event.fault));
}

function applyToCeph(
  control: Control,
  { cephWarning, cephError, cephFlags, oldCephKeys }: ScenarioEvent,
): void {
  if (cephWarning !== undefined) control.setCephWarning(cephWarning === 'none' ? undefined : cephWarning);
  if (cephError !== undefined) control.setCephError(cephError === 'none' ? undefined : cephError);
  if (cephFlags) control.setCephFlags(cephFlags);
  if (oldCephKeys !== undefined) control.setOldCephKeys(oldCephKeys);
}

function applyToNodes(control: Control, event: ScenarioEvent): void {
  const { installKernel, halfInstallKernel, detach, maintenance, slowNode, freezeStatistics, failStarts } =
    event;
  if (event.nodeOffline !== undefined) control.setNodeOffline(event.nodeOffline);
  if (event.nodeOnline !== undefined) control.setNodeOnline(event.nodeOnline);
  if (event.reboot !== undefined) control.reboot(event.reboot);
  if (event.panic !== undefined) control.panic(event.panic);
  if (event.failBoot !== undefined) control.failBoot(event.failBoot);
  if (installKernel) control.installKernel(installKernel.node, installKernel.release);
  if (halfInstallKernel) control.halfInstallKernel(halfInstallKernel.node, halfInstallKernel.release);
  if (detach) control.setDetached(detach.node, detach.on);
  if (event.quorum !== undefined) control.setQuorate(event.quorum ? undefined : false);
  if (maintenance) control.setMaintenance(maintenance.node, maintenance.on);
  if (slowNode) control.setSlow(slowNode.node, slowNode.delayMs);
  if (freezeStatistics) control.freezeStatistics(freezeStatistics.node, freezeStatistics.on);
  if (failStarts) control.failStarts(failStarts.node, failStarts);
  if (event.allowStarts !== undefined) control.allowStarts(event.allowStarts);
  if (event.closeListener !== undefined) control.setListening(event.closeListener, false);
  if (event.openListener !== undefined) control.setListening(event.openListener, true);
}

function applyToGuests(control: Control, event: ScenarioEvent): void {
  const { failNextMigration, lock, unlock, backup, backupJob, user, haServiceState, demand } = event;
  if (failNextMigration) {
    const { vmid, exitStatus, reason, leaves } = failNextMigration;
    control.failNextMigration(vmid, exitStatus, reason, leaves);
  }
  if (event.failReplication) control.failReplication(event.failReplication.vmid, event.failReplication.error);
  if (lock) control.lockGuest(lock.vmid, lock.lock);
  if (unlock !== undefined) control.unlockGuest(unlock);
  if (backup) control.backup(backup.vmid, backup.durationMs, backup.mode);
  if (backupJob) control.backupJob(backupJob.node, { ...backupJob, vmids: backupJob.guests });
  if (event.snapshot) control.snapshot(event.snapshot.vmid, event.snapshot.durationMs);
  if (user) control.actAsUser(user.vmid, user.action);
  if (haServiceState) control.setHaState(haServiceState.vmid, haServiceState.state);
  if (demand) control.setDemand(demand.vmid, { cpu: demand.cpu, memory: demand.memoryBytes });
}

function applyHarm(
  control: Control,
  { harm, harmGuest, endHarm, bootFault, repairNode }: ScenarioEvent,
): void {
  if (harm) control.addHarm(harm);
  if (harmGuest) control.harmGuest(harmGuest.vmid, harmGuest.effect);
  if (endHarm) control.endHarm();
  if (bootFault) control.addBootFault(bootFault);
  if (repairNode !== undefined) control.repairNode(repairNode);
}

function faultOf({ method, path, times, ...fault }: FaultSpecification): Fault {
  return { matches: { method, path: new RegExp(path) }, times, effect: effectOf(fault) };
}

function effectOf(fault: Omit<FaultSpecification, 'method' | 'path' | 'times'>): FaultEffect {
  const { effect: kind, delayMs, status, reason, body } = fault;
  if (kind === 'slow') return { kind, delayMs };
  return kind === 'answer' ? { kind, status, reason, body } : { kind };
}

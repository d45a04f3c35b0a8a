import { expect } from 'chai';
import type { HistoryEntry } from '../../../../src/api/generated/balance-policy.ts';
import type { Guest } from '../../../../src/balancing/model/cluster.ts';
import { formatTime } from '../../../../src/lib/timestamp.ts';
import { startCooldownEndTimes } from '../../../../src/migrations/plan/start-cooldowns.ts';
import { guest } from '../../../support/balancing/cluster-model.ts';

const NOW = Date.parse('2026-01-01T12:00:00Z');
/** The Proxmox clock is a day ahead of the operator's. */
const PROXMOX_TIME = NOW + 86_400_000;

function migration(secondsAgo: number, traits: Partial<HistoryEntry> = {}): HistoryEntry {
  const move = { id: 'a', vmid: 100, type: 'qemu', name: 'web', source: 'pve2', target: 'pve1' } as const;
  const endTime = formatTime(PROXMOX_TIME - secondsAgo * 1_000);
  return { ...move, outcome: 'Succeeded', message: '', memory: '1Gi', endTime, ...traits };
}

function endOf(traits: Partial<Guest>, ended: readonly HistoryEntry[] = [], cooldownMs = 3_600_000) {
  const guests = [guest(100, 'pve1', { uptimeSeconds: 360, ...traits })];
  const end = startCooldownEndTimes({ guests, ended, cooldownMs, proxmoxTime: PROXMOX_TIME }, NOW).get(100);
  return end === undefined ? undefined : formatTime(end);
}

describe("the cooldown after a guest's start", () => {
  const waiting: Readonly<Record<string, Parameters<typeof endOf>>> = {
    'a VM that is six minutes old': [{}],
    'a container that is six minutes old': [{ type: 'lxc' }],
    'a VM whose uptime was read a few seconds later': [{ uptimeSeconds: 368 }],
    'a VM that was started again after its migration': [{}, [migration(400)]],
    'a VM whose migration has failed': [{}, [migration(300, { outcome: 'Failed' })]],
    'a VM that migrated while it was stopped': [{}, [migration(365, { memory: '0' })]],
    'a VM beside another guest that has migrated': [{}, [migration(300, { vmid: 101 })]],
  };
  for (const [title, input] of Object.entries(waiting)) {
    it(`ends an hour after the start, on the operator's clock, for ${title}`, () => {
      expect(endOf(...input)).to.equal('2026-01-01T12:54:00Z');
    });
  }

  const free: Readonly<Record<string, Parameters<typeof endOf>>> = {
    'a guest that is an hour old': [{ uptimeSeconds: 3_600 }],
    'a stopped guest': [{ status: 'stopped', uptimeSeconds: 0 }],
    'a policy with a guestCooldown of 0s': [{ uptimeSeconds: 0 }, [], 0],
    "a VM whose live migration is in Proxmox's task list": [{ arrivedLive: true }],
    "a container whose migration is in Proxmox's task list": [{ type: 'lxc', arrivedByRestart: true }],
    'a VM whose live migration only a history still holds': [{}, [migration(340)]],
    'a container that HA started a little after its migration': [{ type: 'lxc' }, [migration(400)]],
  };
  for (const [title, input] of Object.entries(free)) {
    it(`does not apply to ${title}`, () => {
      expect(endOf(...input)).to.equal(undefined);
    });
  }
});

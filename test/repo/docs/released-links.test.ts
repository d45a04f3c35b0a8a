import { existsSync, readFileSync } from 'node:fs';
import { expect } from 'chai';

const DOCS = new URL('../../../docs/', import.meta.url);

/** The files that the messages, dashboards, chart notes and chart metadata of a release refer to. */
const RELEASED_PATHS = [
  'api.md',
  'images/icon.svg',
  'install.md',
  'kubernetes-nodes.md',
  'maintenance.md',
  'proxmox.md',
  'runbook.md',
  'simulator.md',
];

/** Each released alert links to the runbook section with its name. */
const RELEASED_ALERTS = [
  'PveCslbClusterForbidden',
  'PveCslbClusterNotQuorate',
  'PveCslbClusterUnreachable',
  'PveCslbDataIncomplete',
  'PveCslbMaintenanceStopped',
  'PveCslbMigrationOverdue',
  'PveCslbMigrationsFailing',
  'PveCslbNoLeader',
  'PveCslbNoRoomForFailures',
  'PveCslbOperatorDown',
  'PveCslbPanic',
  'PveCslbPolicyNotEvaluated',
  'PveCslbPolicyNotReady',
  'PveCslbPolicyStalled',
  'PveCslbUnbalanced',
];

describe('links to the documentation from released versions', () => {
  for (const path of RELEASED_PATHS) {
    it(`reach ${path}, or the page that it forwards to`, () => {
      const text = readFileSync(new URL(path, DOCS), 'utf8');
      const [, target = path] = /^Moved to .*\]\((.+)\)/.exec(text) ?? [];
      expect(existsSync(new URL(target, DOCS)), target).to.equal(true);
    });
  }

  it('reach the runbook section of each alert without a detour', () => {
    const headings = readFileSync(new URL('runbook.md', DOCS), 'utf8').match(/(?<=^#+ ).*/gm);
    expect(headings).to.include.members(RELEASED_ALERTS);
  });
});

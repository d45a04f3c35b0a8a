// @extended: It is slow.

import { delimiter, dirname } from 'node:path';
import { expect } from 'chai';
import { type ChartLab, openChartLab, portValues } from '../support/chart/chart-lab.ts';
import { chartFolder, helmPath } from '../support/chart/helm.ts';
import { openPluginShell, type PluginShell } from '../support/commands/kubectl-plugin.ts';
import { blocksBelow } from '../support/documentation/documented-blocks.ts';
import {
  applyByHand,
  FIELD_OF_INIT,
  PLAIN_SPEC,
  policyManifest,
  SYSTEM,
  storedSpec,
  withDefaults,
} from '../support/gitops/first-policy.ts';
import {
  correctDrift,
  exampleRelease,
  installRelease,
  type ReleaseSpec,
  upgradeRelease,
} from '../support/gitops/helm-controller.ts';
import { searchUnless } from '../support/properties/searches.ts';
import { createGitOpsManager, FLUX } from '../support/third-party/gitops-manager.ts';

const OPERATOR = 'pve-cslb-operator';
const SCOPE = `--namespace=${SYSTEM}`;
const EXAMPLE = exampleRelease();
/** A HelmRelease with Flux's defaults, which applies server-side and corrects no drift. */
const DEFAULT_RELEASE: ReleaseSpec = {};
const LAST_COMMIT = { ...PLAIN_SPEC, tolerance: '12%' };

const valuesOf = (spec: object) => ({ policies: { lab: { spec } } });

describe('a policy that has moved from kubectl into Git', () => {
  let lab: ChartLab;
  let shell: PluginShell;
  let firstCommit: object;

  before(async () => {
    lab = await openChartLab();
    shell = await openPluginShell(lab.controlPlane.adminKubeconfig);
    await lab.helm(
      ['install', OPERATOR, chartFolder(OPERATOR), SCOPE, '--create-namespace'],
      await portValues(),
    );
    await lab.startOperator(SYSTEM, OPERATOR);
  });

  beforeEach(async () => {
    await lab.helm(['uninstall', 'lab', SCOPE, '--ignore-not-found']);
    await lab.kubectl(['delete', 'bpol', '--all', SCOPE]);
    firstCommit = await applyByHand(lab);
  });

  after(async () => {
    shell.close();
    await lab.close();
  });

  const patch = (spec: object) =>
    lab.kubectl(['patch', 'bpol/lab', SCOPE, '--type=merge', `--patch=${JSON.stringify({ spec })}`]);

  async function expectEqualTo(commit: object): Promise<void> {
    expect(await storedSpec(lab)).to.deep.equal(await withDefaults(lab, commit));
  }

  async function commitBoth(release: ReleaseSpec): Promise<void> {
    await installRelease(lab, release, valuesOf(firstCommit));
    await upgradeRelease(lab, release, valuesOf(LAST_COMMIT));
  }

  async function type(commands: string) {
    const path = `${dirname(await helmPath())}${delimiter}$PATH`;
    return shell.run(`set -e; PATH="${path}"; cd '${lab.directory}'\n${commands}`);
  }

  describe('under the HelmRelease of examples/flux', () => {
    it('loses the fields that a commit removes, gets its mode back after a patch, and is created again after its deletion', async () => {
      await commitBoth(EXAMPLE);
      await expectEqualTo(LAST_COMMIT);

      await patch({ mode: 'Automatic', maxMigrations: 1 });
      await correctDrift(lab, EXAMPLE);
      // A patched field that Git lacks stays, as the guide warns.
      await expectEqualTo({ ...LAST_COMMIT, maxMigrations: 1 });

      await lab.kubectl(['delete', 'bpol/lab', SCOPE]);
      await correctDrift(lab, EXAMPLE);
      await expectEqualTo(LAST_COMMIT);
    });

    it("keeps a placement rule that somebody has added beside Git's rule, as the guide warns", async () => {
      const pin = (name: string, vmid: number) => ({
        name,
        type: 'Pin',
        guests: { vmids: [vmid] },
        nodes: ['pve1'],
      });
      const placement = { rules: [pin('from-git', 100), pin('by-hand', 102)] };
      await installRelease(
        lab,
        EXAMPLE,
        valuesOf({ ...firstCommit, placement: { rules: [pin('from-git', 100)] } }),
      );
      await patch({ placement });
      await correctDrift(lab, EXAMPLE);
      await expectEqualTo({ ...firstCommit, placement });
    });

    it('is suspended again by Flux if resume has lifted the suspension that kubectl had set', async () => {
      await installRelease(lab, EXAMPLE, valuesOf(firstCommit));
      await type('kubectl cslb resume');
      expect(await storedSpec(lab)).to.include({ suspend: false });
      await correctDrift(lab, EXAMPLE);
      await expectEqualTo(firstCommit);
    });

    const changed = { spec: { ...LAST_COMMIT, migration: { containers: 'Restart' } } };
    const automatic = { spec: { ...LAST_COMMIT, mode: 'Automatic' } };
    const mistyped = {
      spec: {
        ...LAST_COMMIT,
        windows: [{ schedule: '0 8 * * *', duration: '8h', timeZone: 'Europe/Berln' }],
      },
    };
    const rejectedCommits = {
      'changes it and adds a policy': { day: mistyped, lab: changed, night: automatic },
      'adds an invalid policy': { day: automatic, lab: changed, night: mistyped },
      'renames it': { day: mistyped, home: automatic },
    };
    for (const [what, policies] of Object.entries(rejectedCommits)) {
      const tier = searchUnless(what !== 'changes it and adds a policy');
      it(`equals Git and stays stopped after a rejected commit that ${what}, and after its revert${tier}`, async () => {
        const good = { policies: { day: { spec: LAST_COMMIT }, lab: { spec: LAST_COMMIT } } };
        await installRelease(lab, EXAMPLE, valuesOf(firstCommit));
        await upgradeRelease(lab, EXAMPLE, good);
        expect(await type('kubectl cslb stop --all')).to.include({ code: 0 });
        const fields = '{range .items[*]}{.metadata.name} {.metadata.annotations} {.spec}{"\\n"}{end}';
        const stored = () => lab.kubectl(['get', 'bpol', SCOPE, `--output=jsonpath=${fields}`]);
        const before = await stored();
        expect(before).to.include('pve-cslb.io/stopped');

        expect(await upgradeRelease(lab, EXAMPLE, { policies }).catch(String)).to.include('UPGRADE FAILED');
        expect(await stored()).to.equal(before);
        await upgradeRelease(lab, EXAMPLE, good);
        expect(await stored()).to.equal(before);
      });
    }

    it("stays stopped through a rejected takeover by an existing release, with the guide's annotation", async () => {
      const day = { spec: LAST_COMMIT };
      await installRelease(lab, EXAMPLE, { policies: { day } });
      expect(await type('kubectl cslb stop --all')).to.include({ code: 0 });
      await lab.kubectl(['annotate', SCOPE, 'bpol', 'lab', 'helm.sh/resource-policy=keep']);
      const stored = () =>
        lab.kubectl([
          'get',
          'bpol',
          'lab',
          SCOPE,
          '--output=jsonpath={.metadata.uid} {.status.suspension.cause}',
        ]);
      const before = await stored();
      expect(before).to.match(/ Stop$/);

      const rejected = { policies: { day: mistyped, lab: automatic } };
      expect(await upgradeRelease(lab, EXAMPLE, rejected).catch(String)).to.include('UPGRADE FAILED');
      await upgradeRelease(lab, EXAMPLE, { policies: { day, lab: automatic } });
      expect(await stored()).to.equal(before);
      await lab.kubectl(['annotate', SCOPE, 'bpol', 'lab', 'helm.sh/resource-policy-']);
    });

    it('stays stopped through corrections and commits, and is not resumed while Git suspends it', async () => {
      await commitBoth(EXAMPLE);
      expect(await type('kubectl cslb stop --all')).to.include({ code: 0 });
      await correctDrift(lab, EXAMPLE);
      await upgradeRelease(lab, EXAMPLE, valuesOf({ ...LAST_COMMIT, suspend: false }));
      await correctDrift(lab, EXAMPLE);
      const { metadata } = await lab
        .objects(SYSTEM)
        .policyWhen(
          'lab',
          'is suspended after the commit',
          ({ metadata, status }) =>
            status?.observedGeneration === metadata.generation && status?.suspension !== undefined,
        );
      expect(metadata.annotations).to.have.property('pve-cslb.io/stopped');

      await upgradeRelease(lab, EXAMPLE, valuesOf({ ...LAST_COMMIT, suspend: true }));
      expect(await type('kubectl cslb resume --all')).to.include({ code: 1 });
      expect(await storedSpec(lab)).to.include({ suspend: true });
    });
  });

  describe("that a HelmRelease with Flux's defaults has taken over already", () => {
    it("loses the fields that a commit removes once the HelmRelease has the example's settings", async () => {
      await installRelease(lab, DEFAULT_RELEASE, valuesOf(firstCommit));
      await upgradeRelease(lab, EXAMPLE, valuesOf(LAST_COMMIT));
      await expectEqualTo(LAST_COMMIT);
    });

    it("shows and loses its leftover fields with the guide's commands, and keeps an emergency stop", async () => {
      const [compare = '', replace = ''] = blocksBelow(
        'helm/pve-cslb-policies/README.md',
        'Removing leftover fields',
      );
      await commitBoth(DEFAULT_RELEASE);
      await upgradeRelease(lab, EXAMPLE, valuesOf(LAST_COMMIT));
      await lab.kubectl(['annotate', 'bpol/lab', SCOPE, 'pve-cslb.io/stopped=2026-01-05T00:00:00Z']);

      expect((await type(compare)).stdout).to.match(/^< +"containers": "Restart"/m);
      expect(await storedSpec(lab)).to.include({ suspend: true });

      expect(await type(replace)).to.include({ code: 0 });
      await expectEqualTo(LAST_COMMIT);
      expect(await type(compare)).to.include({ code: 0, stdout: '' });
      expect(await lab.kubectl(['get', 'bpol/lab', SCOPE, '--output=yaml'])).to.include(
        'pve-cslb.io/stopped',
      );
    });
  });

  describe('under Helm alone', () => {
    it('keeps a patched mode through an upgrade that changes another field, and is created again by an upgrade', async () => {
      const helm = (spec: object, ...flags: readonly string[]) =>
        lab.helm(
          ['upgrade', '--install', 'lab', chartFolder('pve-cslb-policies'), SCOPE, ...flags],
          valuesOf(spec),
        );
      await helm(firstCommit, '--take-ownership', '--server-side=false');
      await patch({ mode: 'Automatic' });
      await helm(LAST_COMMIT);
      await expectEqualTo({ ...LAST_COMMIT, mode: 'Automatic' });

      await lab.kubectl(['delete', 'bpol/lab', SCOPE]);
      await helm(LAST_COMMIT);
      await expectEqualTo(LAST_COMMIT);
    });
  });

  describe('as a plain manifest under a Kustomization', () => {
    it("loses kubectl's fields when a commit removes them, but keeps the value of an earlier init, as the upgrade notes warn", async () => {
      const flux = createGitOpsManager(lab, FLUX);
      // Flux labels what it applies, so its first sync always writes.
      const labels = { 'kustomize.toolkit.fluxcd.io/name': 'proxmox' };
      for (const manifest of [firstCommit, LAST_COMMIT].map((spec) => policyManifest(spec)))
        await flux.apply({ ...manifest, metadata: { ...manifest.metadata, labels } });
      await expectEqualTo({ ...LAST_COMMIT, ...FIELD_OF_INIT });
    });
  });
});

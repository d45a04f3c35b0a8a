// @extended: It is slow.

import { readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { parse, stringify } from 'yaml';
import { findCondition } from '../../src/api/condition-updates.ts';
import { type ChartLab, openChartLab, portValues } from '../support/chart/chart-lab.ts';
import { helmPath } from '../support/chart/helm.ts';
import { builtMain } from '../support/commands/built-program.ts';
import {
  ADMIN_PASSWORD,
  type InitCluster,
  initClusters,
  TOTP_CODE,
} from '../support/commands/init-cluster.ts';
import { kubectlInit } from '../support/commands/kubectl-init.ts';
import { openPluginShell, type PluginShell } from '../support/commands/kubectl-plugin.ts';
import { runInTerminal } from '../support/commands/pseudo-terminal.ts';
import { kubernetesNode } from '../support/control-plane/kubernetes-node.ts';
import { DOCUMENTED_MANIFESTS } from '../support/documentation/documented-manifests.ts';
import { INIT, INSTALL, PAGE, PREPARE, SHOWN_CHANGES } from '../support/documentation/first-steps.ts';
import { type ApiProxy, startApiProxy } from '../support/lab/api-proxy.ts';
import { nodeDirectory, OLDER_NODES } from '../support/processes/other-node.ts';
import { waitFor } from '../support/processes/wait-for.ts';
import { FULL } from '../support/stuck/stuck-site.ts';

const CHARTS = fileURLToPath(new URL('../../helm', import.meta.url));
const SYSTEM = 'pve-cslb-system';
const REPLIES = { '[y/N] ': 'y', 'root@pam: ': ADMIN_PASSWORD, 'TOTP code: ': TOTP_CODE };
const PLANNED_MIGRATION = /guest-10\d +pve1 → pve\d/;

describe('kubectl cslb init', () => {
  let lab: ChartLab;
  let shell: PluginShell;
  let namespaces = 0;

  before(async () => {
    lab = await openChartLab();
    shell = await openPluginShell(lab.controlPlane.adminKubeconfig);
    // Other tests cover the image, so its tools are stubs here.
    for (const program of ['git', 'docker']) {
      writeFileSync(join(lab.directory, program), '#!/bin/sh\necho "$COMMIT"\n', { mode: 0o755 });
    }
    await lab.controlPlane.api.create(kubernetesNode('amd64'));
    symlinkSync(CHARTS, join(lab.directory, 'helm'));
  });

  afterEach(() => lab.controlPlane.kubectl(['delete', 'bpol,pve', '--all', '--all-namespaces']));
  const start = initClusters();

  after(async () => {
    shell.close();
    await lab.close();
  });

  async function paste(script: string): Promise<string> {
    const path = `${lab.directory}:${dirname(await helmPath())}`;
    const { code, stdout, stderr } = await shell.run(
      `set -e; cd '${lab.directory}'; PATH='${path}':$PATH\n${script}`,
    );
    expect(code, `${script}\n${stderr}`).to.equal(0);
    return stdout;
  }

  const init = (cluster: InitCluster, namespace: string, ...flags: string[]) =>
    kubectlInit(lab, cluster, namespace, ...flags);

  async function createNamespace(): Promise<string> {
    namespaces += 1;
    await lab.kubectl(['create', 'namespace', `init-${namespaces}`]);
    return `init-${namespaces}`;
  }

  const install = (commit: string) => paste(`export COMMIT=${commit}\n${PREPARE}${INSTALL}`);
  const setValues = (values: object) =>
    lab.helm(
      ['upgrade', 'pve-cslb-operator', join(CHARTS, 'pve-cslb-operator'), '-n', SYSTEM, '--reuse-values'],
      values,
    );

  it('says first that there is no operator, and then where to read on, before it contacts Proxmox', async () => {
    const cluster = await start();
    const { code, stderr } = await init(cluster, SYSTEM);
    expect(code).to.equal(2);
    expect(stderr).to.match(/\nkubectl cslb: The operator is not installed: .*install\.md#.*\n$/);
    expect(stderr).not.to.match(/docker|helm/);
    expect(cluster.simulator.requests()).to.deep.equal([]);
  });

  it('explains an operator that watches other namespaces, was uninstalled or does not run @extended', async () => {
    const cluster = await start();
    const namespace = await createNamespace();
    await install('1234567');
    await setValues({ watchNamespaces: [SYSTEM] });
    expect((await init(cluster, namespace)).stderr).to.include(`set --namespace to ${SYSTEM}.`);
    await lab.helm(['uninstall', 'pve-cslb-operator', '-n', SYSTEM]);
    expect((await init(cluster, namespace)).stderr).to.match(/not installed: .* --skip-operator-check/);
    expect(cluster.logins()).to.equal(0);
    const { code, stderr } = await init(cluster, namespace, '--skip-operator-check', '--timeout', '1ms');
    expect(code).to.equal(1);
    expect(stderr).to.match(
      /Timed out .* waiting for PveCluster .*: check the operator with `kubectl get pods/,
    );
  });

  describe('with the operator', () => {
    before(async () => {
      await install('1234567');
      await setValues(await portValues());
      await lab.startOperator(SYSTEM, 'pve-cslb-operator');
    });

    it('follows docs/getting-started.md from a password and a TOTP code in a terminal to a dry run', async () => {
      const cluster = await start({ totp: true, speed: 5 });
      const { code, screen } = await runInTerminal(
        INIT.replace('$PVE_NODE', cluster.host),
        shell.environment,
        REPLIES,
      ).ended;
      expect(code, screen).to.equal(0);
      expect(screen).to.match(PLANNED_MIGRATION).and.include(cluster.fingerprint);
      expect(screen.replaceAll(/!init-\w+/g, '!init-3fa9c1d2')).to.include(SHOWN_CHANGES);
      for (const secret of [ADMIN_PASSWORD, TOTP_CODE, cluster.tokens()[0]?.secret])
        expect(screen).to.not.include(secret);
      const objects = lab.objects(SYSTEM);
      expect((await objects.cluster('lab')).spec.endpoints).to.deep.equal(cluster.endpoints);
      expect((await objects.policy('lab')).spec).to.include({ mode: 'DryRun', strategy: 'Cslb' });
      expect(cluster.writes().filter(({ path }) => path.endsWith('/migrate'))).to.deep.equal([]);
    });

    it('creates the policy with the chosen strategy, and warns if a later run chooses another @extended', async () => {
      const [cluster, namespace] = [await start(), await createNamespace()];
      await init(cluster, namespace, '--strategy', 'Optimize');
      await init(cluster, namespace);
      const { stderr } = await init(cluster, namespace, '--strategy', 'Cslb');
      expect(stderr.replaceAll(/\s+/g, ' ')).to.include('keeps its strategy Optimize');
      expect((await lab.objects(namespace).policy('lab')).spec).to.include({ strategy: 'Optimize' });
    });

    it("has a plan for the home lab's cluster once the tutorial's policy allows restarts and copies", async () => {
      const { nodes, storages, guests } = parse(
        readFileSync(new URL('../../examples/home-lab.yaml', import.meta.url), 'utf8'),
      );
      const namespace = await createNamespace();
      const { stdout, stderr } = await init(
        await start({ scenario: { nodes, storages, guests } }),
        namespace,
      );
      expect(stdout.replaceAll('\n', ' '), stderr).to.include('None of 7 running guests can move');
      expect(stderr)
        .to.include('\n  migration: {localDisks: true}\n')
        .and.include('{"spec":{"migration":{"localDisks":true}}}')
        .and.not.include('"mode":"Approve"');
      const allowing = DOCUMENTED_MANIFESTS.filter(({ page }) => page === PAGE).at(-1)?.objects[0];
      await lab.kubectl(['apply', '--filename=-'], JSON.stringify(allowing).replace(SYSTEM, namespace));
      await lab
        .objects(namespace)
        .policyWhen('lab', 'has a plan', ({ status }) => status?.plan !== undefined);
      expect(await paste('kubectl cslb plan')).to.match(/qemu\/101 +home +pve1 → pve3/);
    });

    it('advises neither another mode nor restarting containers that would find no room', async () => {
      const { stdout, stderr } = await init(await start({ scenario: FULL }), await createNamespace());
      expect(stdout.replaceAll('\n', ' '), stderr).to.include('Add memory to pve');
      expect(stderr.match(/Restart|Approve|Follow the remedy/g)).to.deep.equal(['Follow the remedy']);
    });

    it('explains an endpoint that pods cannot reach, and accepts another one', async () => {
      const cluster = await start();
      const namespace = await createNamespace();
      expect((await init(cluster, namespace, '--endpoint', cluster.blockedHost)).stderr).to.include(
        `The operator's pod cannot reach https://${cluster.blockedHost}:8006: allow that traffic, or run the command again with an --endpoint that pods can reach.\n`,
      );
      const { stdout, stderr } = await init(cluster, namespace, '--endpoint', cluster.host);
      expect(stdout, stderr).to.match(PLANNED_MIGRATION);
      expect(cluster.writes()).to.have.length(5);
    });

    it('replaces a token that the operator reports as expiring, which stays Ready throughout', async () => {
      const cluster = await start();
      const namespace = await createNamespace();
      const conditions = async () => (await lab.objects(namespace).cluster('lab')).status?.conditions;
      await init(cluster, namespace, '--token-days', '10');
      const ready = findCondition(await conditions(), 'Ready');
      expect(await paste(`kubectl cslb status --namespace ${namespace}`)).to.include(
        'The token expires soon',
      );
      const { code, stderr } = await init(cluster, namespace, '--replace-token');
      expect(code, stderr).to.equal(0);
      expect(findCondition(await conditions(), 'Authorized')?.reason).to.equal('Authorized');
      expect(findCondition(await conditions(), 'Ready')).to.deep.equal(ready);
    });

    it('accepts the objects that it created for a single node, and adds the new endpoints', async () => {
      const cluster = await start();
      const namespace = await createNamespace();
      await init(cluster, namespace, '--name', 'pve1', '--endpoint', cluster.host);
      const stored = () => lab.objects(namespace).cluster('pve1');
      const former = `pve-cslb.io/init-cluster=${(await stored()).status?.identity?.replace('lab/', 'pve1/')}`;
      await lab.kubectl([
        'annotate',
        '--overwrite',
        'secret/pve1-pve',
        'pve/pve1',
        'bpol/pve1',
        former,
        '-n',
        namespace,
      ]);
      expect((await init(cluster, namespace)).stderr).to.include('add --name pve1');
      const { code, stderr } = await init(cluster, namespace, '--name', 'pve1');
      expect(code, stderr).to.equal(0);
      expect((await stored()).spec.endpoints).to.deep.equal(cluster.endpoints);
    });

    it('exports working manifests, with the Secret in a private file', async () => {
      const cluster = await start();
      const namespace = await createNamespace();
      const file = join(lab.directory, 'secret.yaml');
      const flags = ['--export', '--secret-file', file, '--kubeconfig', join(lab.directory, 'missing')];
      const { stdout, stderr } = await init(cluster, namespace, ...flags);
      expect(stdout.match(/^kind: .*/gm), stderr).to.deep.equal(['kind: PveCluster', 'kind: BalancePolicy']);
      expect(statSync(file).mode & 0o777).to.equal(0o600);
      expect((await init(cluster, namespace, ...flags)).stdout).to.equal(stdout);
      expect(cluster.writes()).to.have.length(5);
      await paste(/kubectl apply .*/.exec(stderr)?.[0] ?? 'false');
      await lab.kubectl(['apply', '--filename=-'], stdout);
      await lab
        .objects(namespace)
        .policyWhen('lab', 'has a plan', ({ status }) => status?.plan !== undefined);
    });

    it('changes nothing in Proxmox if the Secret cannot be created', async () => {
      const cluster = await start();
      const namespace = await createNamespace();
      expect((await init(cluster, 'missing')).stderr).to.include('`kubectl create namespace missing`');
      await lab.kubectl(['create', 'secret', 'generic', 'lab-pve', '-n', namespace]);
      expect((await init(cluster, namespace)).stderr).to.include(
        `Secret ${namespace}/lab-pve was not created by init`,
      );
      await lab.kubectl(['create', 'serviceaccount', 'guest', '-n', namespace]);
      const kubeconfig = await lab.controlPlane.kubeconfigFor({
        serviceAccount: { namespace, name: 'guest' },
      });
      expect((await init(cluster, namespace, '--kubeconfig', kubeconfig)).stderr).to.include(
        'You may not get secrets, create secrets, patch secrets, get pveclusters',
      );
      await lab.kubectl(['delete', 'namespace', namespace, '--wait=false']);
      expect((await init(cluster, namespace, '--name', 'other')).stderr).to.include('being terminated');
      expect(cluster.writes()).to.deep.equal([]);
    });

    it('prints working next and undo commands, and keeps an edited policy @extended', async () => {
      const cluster = await start();
      const namespace = await createNamespace();
      const [next = '', status = '', undo = ''] =
        (await init(cluster, namespace)).stderr.match(/^ +kubectl .*/gm) ?? [];
      await paste(`${next}\n${status}`);
      expect((await init(cluster, namespace)).stderr).to.include('everything is already set up');
      expect((await lab.objects(namespace).policy('lab')).spec.mode).to.equal('Approve');
      expect((await init(cluster, namespace, '--name', 'other')).stderr).to.include(
        'already connects this cluster: add --name lab.',
      );
      await paste(undo);
      expect(await lab.kubectl(['get', 'secrets,pve,bpol', '-n', namespace, '--output=name'])).to.equal('');
    });

    it('handles a forgotten namespace, a deleted Secret and a pending deletion @extended', async () => {
      const cluster = await start();
      const namespace = await createNamespace();
      await init(cluster, namespace, '--endpoint', cluster.simulator.url);
      expect((await init(cluster, 'default')).stderr)
        .to.include('namespace default in Kubernetes context')
        .and.include(`add --name lab --namespace ${namespace}.`);
      expect(cluster.tokens()).to.have.length(1);

      await lab.kubectl(['delete', 'secret/lab-pve', '-n', namespace]);
      const { stdout, stderr } = await init(cluster, namespace);
      expect(stdout, stderr).to.match(PLANNED_MIGRATION);

      const patch = '--patch={"metadata":{"finalizers":["example.com/hold"]}}';
      await lab.kubectl(['patch', 'secret/lab-pve', '-n', namespace, patch]);
      await lab.kubectl(['delete', 'secret/lab-pve', '-n', namespace, '--wait=false']);
      expect((await init(cluster, namespace)).stderr).to.include('lab-pve is being deleted');
    });

    it('needs only the RBAC permissions that it asks for @extended', async () => {
      const cluster = await start();
      const namespace = await createNamespace();
      const create = (...args: string[]) => lab.kubectl(['create', ...args, '-n', namespace]);
      await create('serviceaccount', 'tenant');
      const kubeconfig = await lab.controlPlane.kubeconfigFor({
        serviceAccount: { namespace, name: 'tenant' },
      });
      const run = () => init(cluster, namespace, '--kubeconfig', kubeconfig);
      const missing = /You may not (.*) in namespace/.exec((await run()).stderr)?.[1]?.split(', ') ?? [];
      for (const [verb, resource] of missing.map((permission) => permission.split(' '))) {
        const role = `${verb}-${resource}`;
        await create('role', role, `--verb=${verb}`, `--resource=${resource}`);
        await create('rolebinding', role, `--role=${role}`, `--serviceaccount=${namespace}:tenant`);
      }
      const { stdout, stderr } = await run();
      expect(missing).to.not.include('patch balancepolicies');
      expect(stderr).to.include('apply your first manifest of it without --server-side');
      expect(stdout, stderr).to.match(PLANNED_MIGRATION);
    });

    it('runs on Node 20, as does cslb init @search', async () => {
      const cluster = await start({ totp: true });
      const env = {
        ...shell.environment,
        PATH: `${await nodeDirectory(OLDER_NODES[0])}:${shell.environment.PATH}`,
      };
      for (const command of [
        `kubectl cslb init -n ${await createNamespace()}`,
        `node '${await builtMain()}' init`,
      ]) {
        const { code, screen } = await runInTerminal(`${command} ${cluster.host}`, env, REPLIES).ended;
        expect(code, screen).to.equal(0);
        expect(screen)
          .to.match(/guest-10\d.*pve1/)
          .and.not.include('Warning');
      }
    });

    it('gets a new image from the documented upgrade @search', async () => {
      await install('89abcde');
      expect(await lab.kubectl(['get', 'deployments', '-n', SYSTEM, '--output=jsonpath={..image}'])).to.equal(
        'registry.example/pve-cslb-operator:89abcde',
      );
    });

    describe('killed and run again @extended', () => {
      let proxy: ApiProxy;
      let env: NodeJS.ProcessEnv;

      before(async () => {
        const kubeconfig = parse(readFileSync(lab.controlPlane.adminKubeconfig, 'utf8'));
        const { cluster } = kubeconfig.clusters[0];
        proxy = await startApiProxy({
          url: cluster.server,
          caCertificate: atob(cluster['certificate-authority-data']),
        });
        Object.assign(cluster, {
          server: proxy.url,
          'certificate-authority-data': btoa(proxy.caCertificate),
        });
        const file = join(lab.directory, 'proxied.yaml');
        writeFileSync(file, stringify(kubeconfig));
        env = { ...shell.environment, KUBECONFIG: file };
      });

      after(() => proxy.close());

      /** Resolves once the write has taken effect. Its response is withheld. */
      async function interceptWrite(cluster: InitCluster, method: string, path: RegExp): Promise<void> {
        const matches = (request: { method: string; path: string }) =>
          request.method === method && path.test(request.path);
        if (path.source.startsWith('access')) {
          cluster.simulator.control.hangNextResponse({ method, path });
          await waitFor('the write arrives', cluster.writes, (writes) =>
            writes.some((write) => matches(write) && write.user !== undefined),
          );
        } else {
          await (await proxy.hold('the write', matches)).forward();
        }
      }

      for (const [step, method, path] of [
        ['creating the Secret @search', 'POST', /secrets/],
        ['creating the role @search', 'POST', /access\/roles/],
        ['creating the user @search', 'POST', /access\/users$/],
        ['creating the token', 'POST', /access\/users\/.*\/token/],
        ['storing the token @search', 'PATCH', /secrets/],
        ['granting the role @search', 'PUT', /access\/acl/],
        ['creating the PveCluster @search', 'POST', /pveclusters/],
        ['requesting a probe @search', 'PATCH', /pveclusters/],
        ['creating the policy @search', 'POST', /balancepolicies/],
      ] as const) {
        it(`ends with a plan and one token after ${step}`, async () => {
          const cluster = await start({ totp: true });
          const command = `kubectl cslb init ${cluster.host} --namespace ${await createNamespace()}`;
          const intercepted = interceptWrite(cluster, method, path);
          const first = runInTerminal(command, env, REPLIES);
          await intercepted;
          first.kill();
          expect((await first.ended).code).to.equal(137);
          const { code, screen } = await runInTerminal(command, env, REPLIES).ended;
          expect(code, screen).to.equal(0);
          expect(screen).to.match(PLANNED_MIGRATION);
          expect(cluster.tokens()).to.have.length(1);
          expect(screen.includes('delete token')).to.equal(step === 'creating the token');
        });
      }
    });
  });
});

// @extended: It is slow.

import { expect } from 'chai';
import { parse } from 'yaml';
import { fetchFingerprint } from '../../src/proxmox/client/tls-agent.ts';
import { type ChartLab, openChartLab, portValues } from '../support/chart/chart-lab.ts';
import { chartFolder } from '../support/chart/helm.ts';
import { initClusters } from '../support/commands/init-cluster.ts';
import { kubectlInit } from '../support/commands/kubectl-init.ts';
import { blocksOf } from '../support/documentation/documented-blocks.ts';
import { ordinaryCluster, vm } from '../support/maintenance/ordinary-clusters.ts';
import { createGitOpsManager, FLUX } from '../support/third-party/gitops-manager.ts';

const OPERATOR = 'pve-cslb-operator';
const namespace = 'pve-cslb-system';

describe("kubectl cslb init, followed by the user's manifest", () => {
  let lab: ChartLab;

  before(async () => {
    lab = await openChartLab();
    await lab.helm(
      ['install', OPERATOR, chartFolder(OPERATOR), '-n', namespace, '--create-namespace'],
      await portValues(),
    );
    await lab.startOperator(namespace, OPERATOR);
  });

  afterEach(() => lab.kubectl(['delete', 'bpol/lab', 'pve/lab', 'secret/lab-pve', '-n', namespace]));
  const start = initClusters();
  after(() => lab.close());

  const ofReadme = parse(blocksOf('README.md', 'yaml')[0] ?? '');
  const SERVER_SIDE = ['apply', '--server-side'];

  async function specAfter(command: readonly string[], manifest: object): Promise<object> {
    const args = [...command, '--filename=-', '--output=jsonpath={.spec}'];
    return JSON.parse(await lab.kubectl(args, JSON.stringify(manifest)));
  }

  async function setUp() {
    const cluster = await start();
    await kubectlInit(lab, cluster, namespace);
    const policyWith = (strategy: string | undefined, name = 'lab') => ({
      ...ofReadme,
      metadata: { name, namespace },
      spec: { ...ofReadme.spec, strategy },
    });
    const fresh = await specAfter(['create', '--dry-run=server'], policyWith(undefined, 'new'));
    return { cluster, policyWith, fresh };
  }

  it("gives the README's policy with and without --server-side and a strategy, and can run again", async () => {
    const { cluster, policyWith, fresh } = await setUp();
    for (const command of [['apply'], SERVER_SIDE, [...SERVER_SIDE, '--force-conflicts']]) {
      for (const strategy of [ofReadme.spec.strategy, undefined]) {
        const spec = await specAfter([...command, '--dry-run=server'], policyWith(strategy));
        expect(spec, `${command} with the strategy ${strategy}`).to.deep.equal(fresh);
      }
    }
    await specAfter(SERVER_SIDE, policyWith(undefined));
    expect((await kubectlInit(lab, cluster, namespace)).stderr).to.include('everything is already set up');
    expect((await lab.objects(namespace).policy('lab')).spec).to.deep.equal(fresh);
  });

  it("names a tool's mark, the line for the tool and the line for the policy in the first plan", async () => {
    const { nodes, storages = [] } = ordinaryCluster([]);
    const guests = [100, 101, 102, 103, 104, 105].map((vmid) =>
      vm(vmid, 'pve1', 8, { tags: vmid < 103 ? ['terraform'] : [] }),
    );
    const cluster = await start({ scenario: { nodes, storages, guests } });
    const { stdout, stderr } = await kubectlInit(lab, cluster, namespace);
    expect(stdout.replaceAll(/\s+/g, ' '), stderr)
      .to.include('its tags contain "terraform"')
      .and.include('lifecycle { ignore_changes = [node_name] }')
      .and.include('migration.ignoreTies: [OtherTool]');
  });

  it('gives the default strategy once a commit under Flux removes the line', async () => {
    const { policyWith, fresh } = await setUp();
    const flux = createGitOpsManager(lab, FLUX);
    await flux.apply(policyWith('Optimize'));
    expect((await flux.apply(policyWith(undefined))).spec).to.deep.equal(fresh);
  });

  it("lets --server-side change the PveCluster's endpoints", async () => {
    const { cluster, policyWith } = await setUp();
    const { credentialsSecretRef } = (await lab.objects(namespace).cluster('lab')).spec;
    const spec = { credentialsSecretRef, endpoints: cluster.endpoints.slice(1) };
    const manifest = { ...policyWith(undefined), kind: 'PveCluster', spec };
    expect(await specAfter(SERVER_SIDE, manifest)).to.deep.include(spec);
  });

  it('prints an undo without the existing objects, after --maintenance and after a new Secret', async () => {
    const { cluster } = await setUp();
    expect((await kubectlInit(lab, cluster, namespace, '--maintenance')).stderr)
      .to.include('pveum role delete cslb-maintenance')
      .and.not.include('kubectl delete');
    await lab.kubectl(['delete', 'secret/lab-pve', '-n', namespace]);
    const { stderr } = await kubectlInit(lab, cluster, namespace);
    expect(stderr).to.include(`kubectl delete secret/lab-pve --namespace ${namespace}\n`);
  });

  it("names the Secret's CA after a new CA, and then the confirmation, and keeps the set-up", async () => {
    const { cluster } = await setUp();
    const ca = await cluster.simulator.control.rotateCa();
    const fingerprint = await fetchFingerprint(cluster.endpoints[0] ?? '');
    const init = async () =>
      (await kubectlInit(lab, { ...cluster, fingerprint: fingerprint ?? '' }, namespace)).stderr;
    const find = (pattern: RegExp, text: string) => pattern.exec(text)?.slice(1) ?? expect.fail(text);

    const [key = '', secret = ''] = find(
      /pve-root-ca\.pem into the key `(\S+)` of Secret \S+\/(\S+),/,
      await init(),
    );
    const patch = JSON.stringify({ stringData: { [key]: ca } });
    await lab.kubectl(['patch', 'secret', secret, '-n', namespace, '--patch', patch]);
    const [confirmation = ''] = find(/`kubectl (annotate [^`]+same-cluster=[^`]+)`/, await init());
    await lab.kubectl(confirmation.split(' '));

    expect(await init())
      .to.include('everything is already set up')
      .and.include('Ready: Proxmox VE');
    expect(cluster.tokens()).to.have.length(1);
  });

  it('leaves the owners of an existing policy as they are', async () => {
    const { cluster } = await setUp();
    const policy = ['bpol/lab', '-n', namespace];
    const patch = '--patch={"spec":{"strategy":"Optimize"}}';
    await lab.kubectl(['patch', ...policy, '--type=merge', '--field-manager=cslb', patch]);
    expect((await kubectlInit(lab, cluster, namespace)).code).to.equal(0);
    const owners = '--output=jsonpath={.metadata.managedFields[?(@.fieldsV1.f:spec)].manager}';
    expect(await lab.kubectl(['get', ...policy, owners])).to.equal('cslb');
  });
});

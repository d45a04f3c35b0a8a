// @extended: It runs many variants on the simulator.

import { lstatSync, readFileSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { ADMIN_PASSWORD, type InitCluster, initClusters } from '../../support/commands/init-cluster.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { OPERATOR_TOKEN } from '../../support/simulator/scenarios.ts';

describe('cslb init after an earlier run', () => {
  const start = initClusters();
  const files = liveLabs();
  const configFile = () => join(files.folder, '.config/cslb/config.yaml');
  let cluster: InitCluster;

  beforeEach(async () => {
    cluster = await start();
  });

  async function init(...args: string[]): Promise<string> {
    const env = { HOME: files.folder, CSLB_PROXMOX_PASS: ADMIN_PASSWORD };
    return (await runCslb(['init', cluster.host, '--fingerprint', cluster.fingerprint, ...args], { env }))
      .stderr;
  }

  it('warns about another installation before it asks, even under another account', async () => {
    expect(await init('--yes')).to.not.include('another installation');
    expect(await init('-c', join(files.folder, 'second.yaml'), '--account', 'second')).to.include(
      `another installation may balance this cluster with cslb@pve!${cluster.tokens()[0]?.id} (Stored in ${configFile()})`,
    );
  });

  it('prints all undo commands after an interruption, with the shared account apart', async () => {
    cluster.simulator.control.loseNextResponse({ method: 'POST', path: /token/ });
    await init('--yes');
    expect((await init('--yes')).trimEnd().split('\n').slice(-9, -3)).to.deep.equal([
      `  pveum user token remove cslb@pve ${cluster.tokens()[0]?.id}`,
      '',
      'Then, only if `pveum user token list cslb@pve` shows no other token:',
      '  pveum user delete cslb@pve',
      '  pveum role delete cslb-balance',
      '  pveum role delete cslb-sdn',
    ]);
  });

  /** Returns the commands that a run prints under a heading about undoing it. */
  const undoIn = (output: string) => /^To undo .*\n((?: {2}.*\n)+)/m.exec(output)?.[1]?.trim().split(/\n +/);

  it('undoes only the two roles that --maintenance has added', async () => {
    await init('--yes');
    const output = await init('--yes', '--maintenance');
    expect(undoIn(output)).to.deep.equal([
      `pveum acl delete / --roles cslb-maintenance,cslb-shutdown --tokens 'cslb@pve!${cluster.tokens()[0]?.id}'`,
      'pveum acl delete / --roles cslb-maintenance,cslb-shutdown --users cslb@pve',
      'pveum role delete cslb-maintenance',
      'pveum role delete cslb-shutdown',
    ]);
    expect(output).to.not.include('pveum user');
  });

  it('leaves the roles of another installation alone in the undo of --maintenance', async () => {
    await init('--yes');
    await init('--yes', '--maintenance', '-c', join(files.folder, 'second.yaml'));
    expect(undoIn(await init('--yes', '--maintenance'))).to.deep.equal([
      `pveum acl delete / --roles cslb-maintenance,cslb-shutdown --tokens 'cslb@pve!${cluster.tokens()[0]?.id}'`,
    ]);
  });

  it('removes no file in the undo of a new token, and prints no undo for new endpoints', async () => {
    expect(undoIn(await init('--yes'))?.[0]).to.match(/^rm .*policy\.yaml/);
    cluster.simulator.control.revokeToken(`cslb@pve!${cluster.tokens()[0]?.id}`);
    const undo = undoIn(await init('--yes'));
    expect(undo).to.deep.equal([`pveum user token remove cslb@pve ${cluster.tokens()[0]?.id}`]);
    expect(await init('--yes', '--endpoint', cluster.host))
      .to.include('replace the endpoints')
      .and.not.match(/undo|pveum/);
  });

  it('accepts its file from before `pvecm create`, and offers the endpoints of the new nodes once', async () => {
    await init('--yes', '--endpoint', cluster.host);
    const asCluster = readFileSync(configFile(), 'utf8');
    writeFileSync(configFile(), asCluster.replace('init for lab/', 'init for other/'));
    expect(await init('--yes')).to.include('was not created by init for this cluster');

    // A node outside a cluster has its own name in the identity, and the CA that the cluster inherits.
    writeFileSync(configFile(), asCluster.replace('init for lab/', 'init for pve1/'));
    expect(await init()).to.include(`replace the endpoints with ${cluster.endpoints.join(', ')}`);
    await init('--yes');
    expect(readFileSync(configFile(), 'utf8')).to.include('init for lab/').and.include(cluster.endpoints[3]);
    expect(await init()).to.include('everything is already set up');
    expect(cluster.tokens()).to.have.length(1);
  });

  it('does not overwrite a working token for another --account', async () => {
    await init('--yes');
    const before = readFileSync(configFile(), 'utf8');
    expect(await init('--yes', '--account', 'other')).to.include('omit --account');
    expect(readFileSync(configFile(), 'utf8')).to.equal(before);
  });

  it('keeps the stored endpoints if a new one is unreachable or belongs to another cluster', async () => {
    await init('--yes');
    const before = readFileSync(configFile(), 'utf8');
    const other = await start();
    expect(await init('--yes', '--endpoint', cluster.blockedHost, '--endpoint', other.host))
      .to.include(`${cluster.blockedHost}:8006 cannot be reached from this machine`)
      .and.include(`${other.host}:8006 has a certificate for another name or from another CA`)
      .and.include('Nothing was changed');
    expect(readFileSync(configFile(), 'utf8')).to.equal(before);
  });

  it('reuses an extended role for a new token, and warns if the token would lose it', async () => {
    await init('--yes', '--maintenance');
    const { control, userConfig } = cluster.simulator;
    const extended = [...(userConfig.roles.get('cslb-maintenance') ?? []), 'VM.PowerMgmt'];
    userConfig.roles.set('cslb-maintenance', extended);
    control.revokeToken(`cslb@pve!${cluster.tokens()[0]?.id}`);
    expect(await init()).to.include('the new token does not get cslb-maintenance on /');
    expect(await init('--yes', '--maintenance')).to.include('the token has the required privileges');
  });

  it('reports what it replaces and what it keeps, and follows a symbolic link', async () => {
    await init('--yes');
    const target = join(files.folder, 'linked.yaml');
    renameSync(configFile(), target);
    symlinkSync(target, configFile());
    const bundle = files.save('bundle.pem', `${cluster.ca}\n${cluster.ca}`);
    expect(await init('--ca-file', bundle)).to.include('replaced only with --endpoint');
    const token = [
      '--token-id',
      OPERATOR_TOKEN.id,
      '--token-secret-file',
      files.save('secret', OPERATOR_TOKEN.secret),
    ];
    expect(await init('--yes', '--endpoint', cluster.host, ...token))
      .to.include(`replace the endpoints with ${cluster.endpoints[0]}\n`)
      .and.include(`replace token cslb@pve!${cluster.tokens()[0]?.id} with ${OPERATOR_TOKEN.id}`)
      .and.not.include('pveum');
    expect(lstatSync(configFile()).isSymbolicLink()).to.equal(true);
    expect(readFileSync(target, 'utf8')).to.include(OPERATOR_TOKEN.id);
  });
});

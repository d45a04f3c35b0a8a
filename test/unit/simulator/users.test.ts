// @extended: It tests the simulator, and not the product.
import { expect } from 'chai';
import type { Simulator } from '../../../simulator/simulator.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { silentLogger } from '../../../src/lib/logger.ts';
import {
  createProxmoxClient,
  type ProxmoxClient,
  type WriteOutcome,
} from '../../../src/proxmox/client/client.ts';
import { runningSimulators } from '../../support/simulator/running-simulators.ts';
import {
  OPERATOR_TOKEN,
  ROOT_TOKEN,
  rootWithToken,
  type Token,
  userWithToken,
} from '../../support/simulator/scenarios.ts';

const TOKEN_PATH = '/access/users/ann@pve/token/ci';
const GRANT = { path: '/', roles: 'Viewer', users: 'ann@pve', tokens: 'ann@pve!ci' };

function summaryOf(outcome: WriteOutcome): string {
  return outcome.kind === 'Done' ? 'Done' : outcome.error.message;
}

async function createAccount(client: ProxmoxClient): Promise<readonly string[]> {
  return [
    await client.post('/access/roles', { roleid: 'Viewer', privs: 'VM.Audit Sys.Audit' }),
    await client.post('/access/users', { userid: 'ann@pve' }),
    await client.post(TOKEN_PATH, { privsep: 1 }),
    await client.put('/access/acl', GRANT),
  ].map(summaryOf);
}

describe('user management in the simulator', () => {
  const simulators = runningSimulators();
  let simulator: Simulator;
  let root: ProxmoxClient;
  let unprivileged: ProxmoxClient;

  beforeEach(async () => {
    simulator = await simulators.start({ users: [rootWithToken(), userWithToken(OPERATOR_TOKEN, [])] });
    const connect = (token: Token) =>
      createProxmoxClient({
        endpoints: [simulator.url],
        caCertificates: simulator.caCertificate,
        credentials: { kind: 'Token', ...token },
        requestTimeoutMs: 35_000,
        clock: systemClock,
        logger: silentLogger,
      });
    root = connect(ROOT_TOKEN);
    unprivileged = connect(OPERATOR_TOKEN);
  });

  afterEach(() => Promise.all([root.close(), unprivileged.close()]));

  it('rejects a duplicate role, user or token, but accepts a repeated grant', async () => {
    expect(await createAccount(root)).to.deep.equal(['Done', 'Done', 'Done', 'Done']);
    expect((await createAccount(root)).join('\n')).to.match(
      /role 'Viewer' already exists\n.*user 'ann@pve' already exists\n.*tokenid: Token already exists\.\nDone$/,
    );
    expect((await root.get('/access/acl')).data).to.have.length(2);
  });

  it('drops the grants of a deleted token, and grants nothing to a missing token', async () => {
    const privileges = async () =>
      (await root.get('/access/permissions', { userid: 'ann@pve!ci', path: '/' })).data;
    await createAccount(root);
    expect(await privileges()).to.deep.equal({ '/': { 'VM.Audit': 1, 'Sys.Audit': 1 } });
    await root.delete(TOKEN_PATH, {});
    expect(summaryOf(await root.put('/access/acl', GRANT))).to.include("no such token 'ci'");
    await root.post(TOKEN_PATH, { privsep: 1 });
    expect(await privileges()).to.deep.equal({});
  });

  it('checks the privilege for each write, and hides other users', async () => {
    await createAccount(root);
    expect((await createAccount(unprivileged)).join('\n')).to.match(
      /Sys\.Modify on \/access.*\n.*Realm\.AllocateUser on \/access\/realm\/pve.*\n.*check failed.*\n.*Permissions\.Modify on \//,
    );
    expect((await unprivileged.get('/access/users')).data).to.deep.equal([]);
    expect((await unprivileged.get('/access/acl')).data).to.deep.equal([]);
  });

  it('reserves role names that start with pve', async () => {
    expect(summaryOf(await root.post('/access/roles', { roleid: 'pve-cslb' }))).to.include("'PVE' namespace");
  });

  it('rejects writes without quorum', async () => {
    simulator.control.setQuorate(false);
    expect(summaryOf(await root.post('/access/users', { userid: 'ann@pve' }))).to.include('no quorum!');
  });
});

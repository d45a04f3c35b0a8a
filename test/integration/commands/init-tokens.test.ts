// @extended: It runs many variants on the simulator.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { OptionsDocument } from '../../../simulator/scenario/values.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { DAY_MS } from '../../../src/lib/duration.ts';
import { ADMIN_PASSWORD, type InitCluster, initClusters } from '../../support/commands/init-cluster.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';

describe('cslb init and tokens that expire', () => {
  const start = initClusters();
  const files = liveLabs();
  const config = () => readFileSync(join(files.folder, '.config/cslb/config.yaml'), 'utf8');
  const plan = (clock = systemClock) => runCslb(['plan'], { env: { HOME: files.folder }, clock });
  const init = ({ host, fingerprint }: InitCluster, ...args: readonly string[]) =>
    runCslb(['init', host, '--fingerprint', fingerprint, '--yes', ...args], {
      env: { HOME: files.folder, CSLB_PROXMOX_PASS: ADMIN_PASSWORD },
    });
  const withPolicy = (policy: OptionsDocument[string]) =>
    start({ scenario: { cluster: { name: 'lab', version: '9.3' }, options: { 'token-policy': policy } } });
  const lifetimesInDays = (cluster: InitCluster) =>
    cluster.tokens().map(({ expiresMs }) => expiresMs && Math.round(expiresMs / DAY_MS));

  for (const [policy, days] of [
    [{ 'require-expiry': 1, 'require-privilege-separation': 1 }, 365],
    [{ 'max-lifetime': 30 * 86_400 }, 30],
  ] as const) {
    it(`creates a token for ${days} days under the policy ${JSON.stringify(policy)}, and says until when`, async () => {
      const cluster = await withPolicy(policy);
      const { code, stderr } = await init(cluster);
      expect(code, stderr).to.equal(0);
      expect(stderr).to.match(/create token \S+, valid until \d{4}-.*--replace-token/s);
      expect(lifetimesInDays(cluster)).to.deep.equal([days]);
    });
  }

  it('changes nothing if --token-days exceeds the policy', async () => {
    const cluster = await withPolicy({ 'max-lifetime': 30 * 86_400 });
    const { code, stderr } = await init(cluster, '--token-days', '31');
    expect(`${code} ${stderr}`).to.match(/^2 .*allows at most 30 days: lower or omit --token-days/s);
    expect(cluster.writes()).to.deep.equal([]);
  });

  it('names --token-days if Proxmox enforces a policy that could not be read, and then finishes', async () => {
    const cluster = await start();
    const reason = 'the datacenter token policy requires an expiration date';
    cluster.simulator.control.addFault({
      matches: { method: 'POST', path: /token/ },
      effect: { kind: 'answer', status: 500, reason, body: undefined },
    });
    expect((await init(cluster)).stderr).to.include('run the command again with a --token-days');
    expect((await init(cluster, '--token-days', '7')).code).to.equal(0);
    expect(lifetimesInDays(cluster)).to.deep.equal([7]);
  });

  it('lets the other commands warn in the last two weeks of the token', async () => {
    const cluster = await start();
    await init(cluster, '--token-days', '30');
    const inDays = (days: number) => ({
      ...systemClock,
      now: () => cluster.simulator.clock.now() + days * DAY_MS,
    });
    expect((await plan(inDays(15))).stderr).to.not.include('warning');
    expect((await plan(inDays(17))).stderr).to.match(/valid only until .*--replace-token/);
  });

  it('replaces a token by one with the same roles, and keeps the old one valid', async () => {
    const cluster = await start();
    await init(cluster, '--maintenance', '--token-days', '30');
    const custom = { path: '/pool/lab', role: 'cslb-balance', privileges: ['Pool.Audit'], propagate: false };
    cluster.simulator.userConfig.updateAcls((acl, id) => (id.includes('!init-') ? [...acl, custom] : acl));
    const { code, stderr } = await init(cluster, '--replace-token');
    const [old, successor] = cluster.tokens();
    const entries = (token: typeof old) =>
      token?.acl.map(({ path, role, propagate }) => `${path} ${role} ${propagate}`);

    expect(code, stderr).to.equal(0);
    expect(entries(successor)).to.have.members(entries(old) ?? []);
    expect(lifetimesInDays(cluster)).to.deep.equal([30, 365]);
    expect(config()).to.include(successor?.secret).and.not.include(old?.secret);
    expect(stderr)
      .to.include(`pveum user token remove cslb@pve ${old?.id}`)
      .and.not.include('another installation');
  });

  for (const [step, method, path] of [
    ['creating the token', 'POST', /token/],
    ['granting its roles', 'PUT', /acl/],
  ] as const) {
    it(`keeps the old token in the file if a replacement fails while ${step}`, async () => {
      const cluster = await start();
      await init(cluster);
      const before = config();
      cluster.simulator.control.loseNextResponse({ method, path });
      expect((await init(cluster, '--replace-token')).code).to.equal(1);
      expect(config()).to.equal(before);
      expect((await plan()).code).to.equal(0);
    });
  }

  it('keeps the stored expiry of a token if it cannot be read again', async () => {
    const cluster = await start();
    await init(cluster, '--token-days', '30');
    const before = config();
    cluster.simulator.control.addFault({
      matches: { method: 'GET', path: /^\/access\/users\/cslb/ },
      effect: { kind: 'answer', status: 403, reason: 'Permission check failed', body: undefined },
    });
    expect((await init(cluster)).code).to.equal(0);
    expect(config()).to.include('token_expires').and.equal(before);
  });

  it('replaces an expired token without being asked', async () => {
    const cluster = await start();
    await init(cluster, '--token-days', '30');
    const { userConfig } = cluster.simulator;
    const user = userConfig.user('cslb@pve') ?? expect.fail('init created no user');
    userConfig.setUser({ ...user, tokens: user.tokens.map((token) => ({ ...token, expiresMs: -1_000 })) });
    expect((await plan()).code).to.equal(2);
    expect((await init(cluster)).code).to.equal(0);
    expect((await plan()).code).to.equal(0);
  });

  it('prints the expiry in the pveum commands of --dry-run', async () => {
    const clock = { ...systemClock, now: () => 1_000_000 };
    const { stdout } = await runCslb(['init', '127.0.0.1', '--dry-run', '--token-days', '1'], { clock });
    expect(stdout).to.match(/pveum user token add .* --expire 87400\n/);
  });
});

import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect } from 'chai';
import { SCENARIO } from '../../../simulator/scenario/document.ts';
import { createScenario, parseScenario } from '../../../simulator/scenario/read-document.ts';
import { runCommandLine } from '../../../src/commands/command-line.ts';
import { COMMANDS } from '../../../src/commands/commands.ts';
import { recordedIo } from '../../support/commands/command-io.ts';

const DOCUMENTED = readFile(new URL('../../../simulator/scenario/README.md', import.meta.url), 'utf8');

describe('cslb simulate', () => {
  let directory: string;
  let scenario: string;

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'cslb-simulate-'));
    scenario = join(directory, 'scenario.yaml');
    await writeFile(
      scenario,
      'users: [{name: root@pam, tokens: [{id: demo, secret: 5f1c7a52-1a2b-4c3d-8e4f-0123456789ab, privsep: false}]}]\nnodes: [{name: pve1, cpus: 8, memory: 16Gi}, {name: pve2, cpus: 8, memory: 16Gi}, {name: pve3, ip: 127.0.9.9, cpus: 8, memory: 16Gi}]\n',
    );
  });

  after(() => rm(directory, { recursive: true }));

  async function refusal(...args: readonly string[]) {
    const io = recordedIo();
    const code = await runCommandLine(['simulate', ...args], io, COMMANDS);
    expect(io.written.stdout).to.equal('');
    return { code, stderr: io.written.stderr };
  }

  /** Serves the scenario, reads one path of its API, and stops the command. */
  async function serveAndGet(path: string) {
    const stop = new AbortController();
    const io = recordedIo({ signal: stop.signal });
    const caFile = join(directory, 'ca.pem');
    const args = ['--scenario', scenario, '--listen', '127.0.0.1:0', '--ca-out', caFile, '--output', 'json'];
    const ended = runCommandLine(['simulate', ...args], io, COMMANDS);
    while (io.written.stdout === '' && io.written.stderr === '')
      await new Promise((resolve) => setImmediate(resolve));
    expect(io.written.stderr).to.equal('');
    const said = JSON.parse(io.written.stdout);
    const ca = await readFile(caFile, 'utf8');
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const headers = { Authorization: 'PVEAPIToken=root@pam!demo=5f1c7a52-1a2b-4c3d-8e4f-0123456789ab' };
      request(`${said.url}/api2/json${path}`, { ca, headers, agent: false }, resolve)
        .on('error', reject)
        .end();
    });
    const body = await text(response);
    stop.abort();
    return { said, caFile, status: response.statusCode, body, code: await ended };
  }

  it('serves a scenario, says where in one line, and ends when told to @extended', async () => {
    const { said, caFile, status, code } = await serveAndGet('/nodes/pve1/status');
    expect(said).to.deep.equal({
      url: said.url,
      urls: { pve1: said.url },
      caFile,
      tokens: ['root@pam!demo'],
    });
    expect({ status, code }).to.deep.equal({ status: 200, code: 0 });
  });

  it('reports a loopback address for each node to which the scenario gives none', async () => {
    const { body } = await serveAndGet('/cluster/status');
    const entries: readonly { readonly ip?: string }[] = JSON.parse(body).data;
    expect(entries.flatMap(({ ip }) => ip ?? [])).to.have.members(['127.0.0.1', '127.0.0.2', '127.0.9.9']);
  });

  it('says in a sentence what is wrong, and ends with 2', async () => {
    const broken = join(directory, 'broken.yaml');
    await writeFile(broken, 'users: [{name: root@pam}]\nnodes: [{name: pve1, cpus: 0, memory: 16Gi}]\n');
    const missing = join(directory, 'missing.yaml');
    const cases: readonly (readonly [readonly string[], RegExp])[] = [
      [[], /^cslb: simulate needs --scenario FILE\.\n$/],
      [['--scenario', missing], /^cslb: The scenario .*missing\.yaml cannot be read: /],
      [['--scenario', broken], /^cslb: The scenario is wrong at nodes\[0\]\.cpus: must be >= 1\.\n$/],
      [['--scenario', scenario, '--listen', '8006'], /^cslb: --listen must be ADDRESS:PORT such as /],
      [['--scenario', scenario, '--speed', 'fast'], /^cslb: --speed must be a number above 0 and /],
      [['--scenario', scenario, '--output', 'xml'], /^cslb: --output must be text or json, not 'xml'\.\n$/],
      [
        ['--scenario', scenario, '--listen', '127.0.0.1:0', '--ca-out', directory],
        /^cslb: The CA certificate cannot be written to /,
      ],
    ];
    for (const [args, message] of cases) {
      const { code, stderr } = await refusal(...args);
      expect(stderr).to.match(message);
      expect(code).to.equal(2);
    }
  });

  it('has every field of a scenario in its documentation', async () => {
    const names = new Set<string>();
    JSON.stringify(SCENARIO.schema, (key, value) => {
      if (key === 'properties') for (const name of Object.keys(value)) names.add(name);
      return value;
    });
    expect(names).to.include('nodes').and.to.include('maxRestart');
    // Only tests can see what `judge` finds, so the simulator's own page describes it.
    const internals = await readFile(new URL('../../../simulator/README.md', import.meta.url), 'utf8');
    const [, invariants = ''] = /^## Invariants(.*?)^## /ms.exec(internals) ?? [];
    const words = new Set(`${await DOCUMENTED}${invariants}`.match(/\w+/g));
    expect([...names].filter((name) => !words.has(name))).to.deep.equal([]);
  });

  it('takes the scenario that its documentation shows', async () => {
    const yaml = /```yaml\n([\s\S]*?)```/.exec(await DOCUMENTED)?.[1] ?? '';
    const { guests, events } = createScenario(parseScenario(yaml));
    expect([guests.length, events.length]).to.deep.equal([52, 3]);
  });

  it("takes the manual's first scenario, with the events that the manual adds", async () => {
    const page = await readFile(new URL('../../../docs/reference/simulator.md', import.meta.url), 'utf8');
    const yaml = Array.from(page.matchAll(/```yaml\n(.*?)```/gs), ([, block]) => block).join('');
    const { guests, events } = createScenario(parseScenario(yaml));
    expect([guests.length, events.length]).to.deep.equal([8, 3]);
  });
});

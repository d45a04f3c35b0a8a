// @extended: It runs many variants on the simulator.

import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { runCommandLine } from '../../../src/commands/command-line.ts';
import { COMMANDS, PVE_CSLB_COMMANDS } from '../../../src/commands/commands.ts';
import { recordedIo } from '../../support/commands/command-io.ts';
import { type LiveLab, liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { TWO_MOVES } from '../../support/commands/two-moves.ts';
import { searchUnless } from '../../support/properties/searches.ts';
import { nodeEnvironment, withNodeShells } from '../../support/proxmox-node/simulated-nodes.ts';
import { ROOT_TOKEN, rootWithToken } from '../../support/simulator/scenarios.ts';

const STEPS = readFileSync(new URL('../../../docs/operations/early-builds.md', import.meta.url), 'utf8');
/** The password of root@pam in `withNodeShells`. */
const PASSWORD = 'correct horse battery';

/** What a command does. One that asks has started no migration before its question, and migrates after a yes. */
type Outcome =
  'asks' | 'migrates' | 'migrates on localhost' | 'only shows the plan' | 'refuses' | 'exits with 3';

/** What the home directory holds: nothing, the files of `init`, or those files after an edit. */
type SetUp = 'none' | 'new' | 'automatic' | 'dry_run' | 'without a policy';

interface Way {
  /** The command line, after its variables. A word in capitals stands for a path, an address or a secret. */
  readonly line: string;
  readonly setUp: SetUp;
  readonly withTerminal: Outcome;
  readonly withoutTerminal: Outcome;
  /** What the refusal tells the user. */
  readonly advice?: string;
  /** The beginning of the upgrade step, if an early build behaves differently. */
  readonly upgradeStep?: string;
}

const always = (outcome: Outcome) => ({ withTerminal: outcome, withoutTerminal: outcome });
const ASKS = { withTerminal: 'asks', withoutTerminal: 'refuses' } as const;
const FOUND = { upgradeStep: 'To balance localhost with a typed password' };
const NEW_INIT = { upgradeStep: 'After a new `cslb init`, set `mode: Automatic`' };
const NAME_FILE = 'pass `--config-file FILE`, or add --dry-run.';
const AWAITS_APPROVAL = {
  withTerminal: 'asks',
  withoutTerminal: 'exits with 3',
  advice: 'run on a terminal:\n  cslb balance --config-file FILE\n',
} as const;
const TOKEN = 'CSLB_TOKEN_ID=ID CSLB_TOKEN_SECRET=SECRET';

const WAYS: readonly Way[] = [
  {
    line: 'cslb balance',
    setUp: 'none',
    ...always('refuses'),
    advice: 'run `cslb init HOST` once, or give --config-file FILE or --proxmox-node HOST.',
    ...FOUND,
  },
  { line: 'cslb balance --dry-run', setUp: 'none', ...always('refuses'), ...FOUND },
  {
    line: 'cslb balance',
    setUp: 'new',
    ...ASKS,
    advice: NAME_FILE,
    ...FOUND,
  },
  { line: 'cslb balance', setUp: 'automatic', ...ASKS, advice: NAME_FILE, ...FOUND },
  { line: 'cslb balance', setUp: 'without a policy', ...ASKS, advice: NAME_FILE, ...FOUND },
  { line: 'cslb balance --quiet --output json', setUp: 'automatic', ...ASKS, ...FOUND },
  { line: 'cslb balance --policy POLICY', setUp: 'automatic', ...ASKS, ...FOUND },
  { line: 'CSLB_TOLERANCE=0.1 cslb balance', setUp: 'automatic', ...ASKS, ...FOUND },
  { line: 'CSLB_CONFIG_FILE= CSLB_PROXMOX_NODE= cslb balance', setUp: 'automatic', ...ASKS, ...FOUND },
  { line: 'cslb balance', setUp: 'dry_run', ...always('only shows the plan'), ...FOUND },
  { line: 'cslb balance --dry-run', setUp: 'new', ...always('only shows the plan'), ...FOUND },

  { line: 'cslb balance --config-file FILE', setUp: 'new', ...AWAITS_APPROVAL, ...NEW_INIT },
  { line: 'CSLB_CONFIG_FILE=FILE cslb balance', setUp: 'new', ...AWAITS_APPROVAL, ...NEW_INIT },
  { line: 'pve-cslb --config-file FILE', setUp: 'new', ...AWAITS_APPROVAL, ...NEW_INIT },
  {
    line: 'cslb balance --config-file FILE --policy OWN',
    setUp: 'new',
    ...always('migrates'),
    upgradeStep: 'If a script runs `cslb init` and relies on its dry run',
  },
  { line: 'cslb balance --config-file FILE', setUp: 'automatic', ...always('migrates') },
  { line: 'CSLB_CONFIG_FILE=FILE cslb balance', setUp: 'automatic', ...always('migrates') },
  { line: 'cslb balance --config-file FILE', setUp: 'without a policy', ...always('migrates') },
  { line: 'cslb balance --config-file FILE', setUp: 'dry_run', ...always('only shows the plan') },

  // The set-up asks for a dry run, so a migration shows that it was not read.
  { line: `${TOKEN} cslb balance --proxmox-node HOST`, setUp: 'dry_run', ...always('migrates') },
  { line: `${TOKEN} CSLB_PROXMOX_NODE=HOST cslb balance`, setUp: 'dry_run', ...always('migrates') },
  { line: 'cslb balance --proxmox-backend local', setUp: 'dry_run', ...always('migrates') },
  { line: `${TOKEN} cslb balance`, setUp: 'dry_run', ...always('migrates on localhost') },
  { line: 'CSLB_PROXMOX_PASS=PASSWORD cslb balance', setUp: 'dry_run', ...always('migrates on localhost') },
  { line: 'cslb balance --password-file PASSWORDS', setUp: 'dry_run', ...always('migrates on localhost') },
  { line: 'CSLB_PROXMOX_PASS=PASSWORD pve-cslb', setUp: 'dry_run', ...always('migrates on localhost') },
  ...['cslb balance --proxmox-user root@pam', 'pve-cslb'].flatMap((line) =>
    (['none', 'dry_run'] as const).map(
      (setUp): Way => ({
        line,
        setUp,
        withTerminal: 'migrates on localhost',
        withoutTerminal: 'refuses',
        advice: 'Password of root@pam is missing',
      }),
    ),
  ),
];

describe('the ways to name a cluster for cslb balance', function () {
  this.timeout('2m');
  const labs = liveLabs();
  const pathOf = (name: string) => join(labs.folder, '.config/cslb', name);
  const edit = (name: string, change: (text: string) => string) =>
    writeFileSync(pathOf(name), change(readFileSync(pathOf(name), 'utf8')));
  let lab: LiveLab;

  before(function () {
    // The commands would find the Debian package's set-up, which is that of a real cluster.
    if (existsSync('/etc/cslb/cslb.yaml')) this.skip();
  });
  beforeEach(async () => {
    const { users = [], ...shells } = withNodeShells();
    const root = { ...rootWithToken(), password: PASSWORD };
    const others = users.filter(({ name }) => name !== root.name);
    lab = await labs.start({ ...shells, ...TWO_MOVES, users: [...others, root] });
    await lab.advance(900_000);
  });

  const migrations = () => lab.simulator.cluster.tasks().filter(({ type }) => type === 'qmigrate').length;

  async function prepare(setUp: SetUp): Promise<void> {
    if (setUp === 'none') return;
    const { url } = lab.simulator;
    const env = { HOME: labs.folder, CSLB_PROXMOX_PASS: PASSWORD };
    const args = ['init', url, '--endpoint', url, '--ca-file', lab.env.CSLB_CA_FILE ?? '', '--yes'];
    expect((await runCslb(args, { env })).code).to.equal(0);
    if (setUp === 'new') return;
    edit('policy.yaml', (text) => text.replace('mode: Approve', 'mode: Automatic'));
    edit('config.yaml', (text) => text.replace(/^dry_run.*\n/m, ''));
    if (setUp === 'dry_run') edit('config.yaml', (text) => `${text}dry_run: true\n`);
    if (setUp !== 'without a policy') return;
    edit('config.yaml', (text) => text.replace(/^policy:.*\n/m, ''));
    rmSync(pathOf('policy.yaml'));
  }

  function parseLine(line: string) {
    const ownPolicy = `{apiVersion: pve-cslb.io/v1alpha1, kind: BalancePolicy, metadata: {name: lab},
      spec: {clusterRef: {name: lab}, mode: Automatic}}`;
    const values: Readonly<Record<string, string>> = {
      FILE: pathOf('config.yaml'),
      POLICY: pathOf('policy.yaml'),
      OWN: labs.save('own.yaml', ownPolicy),
      PASSWORDS: labs.save('password', PASSWORD),
      HOST: lab.simulator.url,
      ID: ROOT_TOKEN.id,
      SECRET: ROOT_TOKEN.secret,
      PASSWORD,
    };
    const words = line.split(' ').map((word) => word.replace(/\b[A-Z]+$/, (name) => values[name] ?? name));
    const start = words.findIndex((word) => !word.includes('='));
    const [program, ...args] = words.slice(start);
    const variables = Object.fromEntries(words.slice(0, start).map((word) => word.split('=')));
    return program === 'pve-cslb'
      ? { variables, args: ['balance', ...args], commands: PVE_CSLB_COMMANDS }
      : { variables, args, commands: COMMANDS };
  }

  /** Runs a line, and answers every question. Whatever host it names, the connection leads to the simulator. */
  async function type(line: string, hasTerminal: boolean, nodeVariables = {}) {
    const { variables, args, commands } = parseLine(line);
    const { url, port } = lab.simulator;
    const place = { CSLB_CA_FILE: lab.env.CSLB_CA_FILE, CSLB_PROXMOX_PORT: String(port) };
    const env = { HOME: labs.folder, ...place, ...nodeVariables, ...variables };
    const io = recordedIo({ env, clock: lab.clock() });
    const { openProxmox = expect.fail('The test has no client.') } = io;
    const hosts: string[] = [];
    const questions: string[] = [];
    const code = await runCommandLine(
      args,
      {
        ...io,
        canPrompt: hasTerminal,
        async prompt(question) {
          if (!hasTerminal) return undefined;
          if (question.startsWith('Password')) return PASSWORD;
          expect(migrations()).to.equal(0);
          questions.push(question);
          return 'y';
        },
        openProxmox(connection) {
          hosts.push(...connection.endpoints.map((endpoint) => new URL(endpoint).hostname));
          return openProxmox({ ...connection, endpoints: [url] });
        },
      },
      commands,
    );
    return { code, hosts, questions, ...io.written };
  }

  function outcomeOf({ code, hosts, questions, stdout }: Awaited<ReturnType<typeof type>>): Outcome | string {
    if (code === 2 && hosts.length === 0) return 'refuses';
    if (code !== 0) return `exits with ${code}`;
    if (migrations() === 0) return stdout.includes('pve1 → pve2') ? 'only shows the plan' : 'does nothing';
    if (hosts.includes('localhost'))
      return questions.length > 0 ? 'asks on localhost' : 'migrates on localhost';
    return questions.length > 0 ? 'asks' : 'migrates';
  }

  for (const { line, setUp, advice, withTerminal, withoutTerminal } of WAYS) {
    const needsBothInCi = withTerminal !== withoutTerminal || setUp === 'automatic';
    for (const [hasTerminal, outcome] of [
      [true, withTerminal],
      [false, withoutTerminal],
    ] as const) {
      it(`\`${line}\` ${outcome} ${hasTerminal ? 'with' : 'without'} a terminal (set-up: ${setUp})${searchUnless(hasTerminal || needsBothInCi)}`, async () => {
        await prepare(setUp);
        const isOnNode = line.includes('backend local');
        const node = isOnNode ? await nodeEnvironment(lab.simulator, labs.folder, 'pve2') : undefined;
        const run = await type(node ? `${line} --no-wait` : line, hasTerminal, node?.env).finally(node?.stop);

        expect(outcomeOf(run), run.stderr + run.stdout).to.equal(outcome);
        if (outcome === 'asks') {
          expect(run.questions).to.deep.equal([`\nStart ${migrations()} migrations? [y/N] `]);
          expect(migrations()).to.be.at.least(2);
        }
        if ((outcome === 'refuses' || outcome === 'exits with 3') && advice)
          expect(run.stderr.replaceAll(pathOf('config.yaml'), 'FILE')).to.include(advice);
      });
    }
  }

  it('have an upgrade step wherever an early build behaves differently', () => {
    for (const { upgradeStep } of WAYS) if (upgradeStep) expect(STEPS).to.include(`- **${upgradeStep}`);
  });

  it('name the cluster and the file of a found set-up beside its question, even with --quiet', async () => {
    await prepare('new');
    const announcement = `Using cluster lab from ${pathOf('config.yaml')}.`;
    expect((await type('cslb balance --config-file FILE --dry-run', true)).stderr).to.equal('');
    expect((await type('cslb balance --quiet --dry-run', true)).stderr).to.equal('');
    expect((await type('cslb balance --quiet', true)).stderr).to.include(announcement);
  });

  it('migrate nothing if the user declines the plan of a found, automatic set-up', async () => {
    await prepare('automatic');
    const { stdout } = await runCslb(['balance'], {
      env: { HOME: labs.folder },
      clock: lab.clock(),
      typed: ['n'],
    });
    expect(stdout).to.include('The plan was not approved');
    expect(migrations()).to.equal(0);
  });

  it('migrate no guest that the user has excluded in the policy while the question waited', async () => {
    await prepare('new');
    const io = recordedIo({ env: { HOME: labs.folder }, clock: lab.clock() });
    async function prompt() {
      edit('policy.yaml', (text) => `${text}  exclusions: {types: [qemu]}\n`);
      return 'y';
    }
    const code = await runCommandLine(['balance'], { ...io, canPrompt: true, prompt }, COMMANDS);

    expect([migrations(), code]).to.deep.equal([0, 1]);
    expect(io.written.stdout + io.written.stderr).to.include(`${pathOf('policy.yaml')} was changed`);
  });

  it('end with `cslb plan` after the plan of a found set-up has run, and if nothing is left to do', async () => {
    await prepare('new');
    expect((await type('cslb balance --dry-run', true)).stdout).to.not.include('cslb plan');
    expect((await type('cslb balance', true)).stdout).to.match(/succeeded\.\n\n.*\n {2}cslb plan\n$/);
    await lab.advance(900_000);
    for (const line of ['cslb plan', 'cslb balance'])
      expect((await type(line, true)).stdout, line).to.match(/\n {2}cslb plan\n$/);
    expect((await type('cslb balance --quiet', true)).stdout).to.equal('');
    expect((await type('cslb balance --config-file FILE', true)).stdout).to.not.include('cslb plan');
  });

  it('point pve-cslb to a set-up that it does not read', async () => {
    expect((await type('pve-cslb', false)).stderr).to.not.include('--config-file');
    await prepare('new');
    expect((await type('pve-cslb', false)).stderr).to.include(`add --config-file ${pathOf('config.yaml')}`);
  });
});

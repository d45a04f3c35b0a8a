import { stripVTControlCharacters } from 'node:util';
import { expect } from 'chai';
import fc from 'fast-check';
import type { BalancePolicyStatus } from '../../../../src/api/generated/balance-policy.ts';
import { dashboard, observe } from '../../../../src/commands/terminal/dashboard.ts';
import { styleFor } from '../../../../src/commands/terminal/style.ts';
import { planFor } from '../../../support/policies/cluster-states.ts';
import { endedEntry, runningEntry } from '../../../support/policies/demo-policy.ts';

const plain = styleFor({ env: {}, isTerminal: false });
const colored = styleFor({ env: {}, isTerminal: true });

const NOW = Date.parse('2026-01-01T00:00:42Z');
const NODES: BalancePolicyStatus['nodes'] = [
  { name: 'pve1', weight: 400, cpu: '34.5%', memory: '76.2%', guests: 18, role: 'Source' },
  { name: 'pve2', weight: 100, cpu: '9.6%', memory: '23.9%', guests: 6, role: 'Target' },
];
const IMBALANCE = { value: '61.5%', tolerance: '20.0%', mean: '200.0', deviation: '131.0' };

function screenOf(
  status: BalancePolicyStatus,
  size = { columns: 80, rows: 24 },
  style = plain,
): readonly string[] {
  return dashboard(observe(undefined, status, NOW), { ...size, now: NOW, style });
}

/** Any code point. fast-check's own 'binary' unit would first build a table of all of them. */
const anyCharacter = fc
  .oneof(fc.integer({ min: 0, max: 0xd7ff }), fc.integer({ min: 0xe000, max: 0x10ffff }))
  .map((code) => String.fromCodePoint(code));

describe('the dashboard of a policy', () => {
  it('shows weights as bars, the heaviest the longest, with the mean marked', () => {
    const [, heavy = '', light = ''] = screenOf({ nodes: NODES, imbalance: IMBALANCE });
    const length = (line: string): number => [...line].filter((character) => character === '█').length;
    expect(length(heavy)).to.be.greaterThan(20);
    expect(length(light)).to.equal(Math.floor(length(heavy) / 4));
    expect(light.indexOf('╎')).to.equal('pve2  Target   '.length + Math.round(length(heavy) / 2));
    expect(heavy).to.not.include('╎');
  });

  it('lists the migrations that await approval above the finished migrations', () => {
    const lines = screenOf({
      nodes: NODES,
      activity: 'AwaitingApproval',
      plan: planFor(101),
      history: [endedEntry(102)],
    });
    expect(lines.join('\n')).to.match(/qemu\/101 .*Waiting.*\nqemu\/102 .*Succeeded/);
  });

  it('marks no mean if the status has none', () => {
    expect(screenOf({ nodes: [{ name: 'pve1', guests: 0, role: 'Offline' }] }).join()).to.not.include('╎');
  });

  it('shortens node names only to fit the terminal, and keeps their ends', () => {
    const name = 'proxmox-frankfurt-production-rack12-node01';
    const nodes = NODES.map((node) => ({ ...node, name }));
    expect(screenOf({ nodes }, { columns: 100, rows: 24 })[1]).to.include(name);
    expect(screenOf({ nodes })[1])
      .to.match(/^proxmox-\S+…\S+-node01 /)
      .and.have.length(79);
  });

  it('shows the allowed pause of a migration that does not converge', () => {
    const migrations = [runningEntry(101, { notConverging: true, allowedDowntime: '12.8s' })];
    expect(screenOf({ nodes: NODES, migrations }).join()).to.include(
      'not converging within the allowed downtime of 12.8s',
    );
  });

  it('shows current loads beside averages, and no weights if there are none, in 76 columns', () => {
    const [titles = '', line = ''] = screenOf(
      {
        nodes: [
          {
            name: 'pve1',
            cpu: '34.5%',
            memory: '76.2%',
            presentCpu: '91.0%',
            presentMemory: '75.9%',
            guests: 18,
            role: 'Source',
          },
        ],
        imbalance: { value: '61.5%', tolerance: '20.0%' },
      },
      { columns: 77, rows: 24 },
    );
    expect(titles).not.to.include('SCORE');
    expect(line).to.match(/ 34\.5% \(now 91\.0%\) +76\.2% \(now 75\.9%\) +18$/);
    expect(line.length).to.be.at.most(76);
  });

  it('says how the imbalance went, what is tolerated and what the policy says', () => {
    const balanced = {
      type: 'Balanced',
      status: 'False',
      reason: 'Migrating',
      message: '2 migrations in flight.',
      lastTransitionTime: '2026-01-01T00:00:00Z',
    } as const;
    const first = observe(
      undefined,
      { lastEvaluationTime: '2026-01-01T00:00:00Z', imbalance: IMBALANCE, nodes: NODES },
      NOW,
    );
    const second = observe(
      first,
      {
        lastEvaluationTime: '2026-01-01T00:00:10Z',
        imbalance: { ...IMBALANCE, value: '48.0%' },
        nodes: NODES,
        conditions: [balanced],
      },
      NOW,
    );
    const text = dashboard(second, { columns: 80, rows: 24, now: NOW, style: plain }).join('\n');
    expect(text).to.include('Imbalance  61.5% → 48.0%, tolerance 20.0%');
    expect(text).to.include('Balanced   False  2 migrations in flight.');
  });

  it('marks where it cuts a long message', () => {
    const message = 'The load is uneven, and a rule keeps guests where they are. '.repeat(4).trim();
    const [balanced = '', more = ''] = screenOf({
      nodes: NODES,
      conditions: [
        {
          ...{ type: 'Balanced', status: 'False', reason: 'Exhausted', message },
          lastTransitionTime: '2026-01-01T00:00:00Z',
        },
      ],
    }).slice(NODES.length + 3);
    expect(balanced).to.match(/^Balanced {3}False {2}The load is uneven, /);
    expect(more).to.match(/^ {18}\S.*…$/);
    expect(more.length).to.be.at.most(79);
  });

  it('shows running migrations with their progress before those that ended', () => {
    const text = screenOf({
      nodes: NODES,
      migrations: [runningEntry(101, { progress: '50%', memory: '9.5Gi' })],
      history: [endedEntry(102), endedEntry(103, { outcome: 'Failed' })],
    }).slice(-3);
    expect(text[0]).to.match(/^qemu\/101 {2}vm-101 {2}pve1 → pve2 {3}9\.5Gi {2}█{8} {9} 50% +42s$/);
    expect(text[1]).to.match(/^qemu\/102 .*Succeeded +1m35s$/);
    expect(text[2]).to.match(/^qemu\/103 .*Failed +1m35s$/);
  });

  it('shows the progress of a migration that HA runs, and the state of an overdue one instead', () => {
    const lineOf = (state: 'Queued' | 'Overdue') =>
      screenOf({ nodes: NODES, migrations: [runningEntry(101, { state, progress: '50%' })] }).at(-1);
    expect(lineOf('Queued')).to.match(/█{8} +50%/);
    expect(lineOf('Overdue')).to.include('Overdue').and.not.include('50%');
  });

  it('fills the bar of a node that is overloaded, whose weight is not known', () => {
    const [, line = ''] = screenOf({ nodes: [{ name: 'pve1', guests: 3, role: 'Overloaded' }] });
    expect(line).to.match(/^pve1 {2}Overloaded {2}█+ {2,}- /);
  });

  it('can be drawn before the policy was evaluated', () => {
    expect(screenOf({}).join('\n')).to.include('Imbalance  not known yet');
  });

  it('fits the terminal', () => {
    fc.assert(
      fc.property(
        fc.integer({ min: 76, max: 200 }),
        fc.integer({ min: 15, max: 60 }),
        fc.integer({ min: 0, max: 6 }),
        fc.integer({ min: 0, max: 4 }),
        fc.integer({ min: 0, max: 50 }),
        fc.string({ unit: anyCharacter, maxLength: 300 }),
        fc.boolean(),
        (columns, rows, nodes, running, ended, message, inColor) => {
          const words = message.replaceAll(/\S{40}/gu, '$& ');
          const lines = screenOf(
            {
              imbalance: IMBALANCE,
              nodes: Array.from({ length: nodes }, (_, index) => ({
                name: `pve${index}`,
                weight: 100 + index,
                cpu: '100.0%',
                memory: '100.0%',
                guests: 120,
                role: 'Overloaded' as const,
              })),
              migrations: Array.from({ length: running }, (_, index) =>
                runningEntry(index, { progress: '100%' }),
              ),
              history: Array.from({ length: ended }, (_, index) => endedEntry(1000 + index)),
              conditions: [
                {
                  type: 'Balanced',
                  status: 'Unknown',
                  reason: 'DataIncomplete',
                  message: words,
                  lastTransitionTime: '2026-01-01T00:00:00Z',
                },
              ],
            },
            { columns, rows },
            inColor ? colored : plain,
          );
          expect(lines.length).to.be.at.most(rows);
          for (const line of lines) {
            expect(stripVTControlCharacters(line).length, line).to.be.below(columns);
          }
        },
      ),
    );
  });
});

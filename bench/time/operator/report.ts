import type { Table } from '../../planner/tables.ts';
import type { BalancerName } from './balancers.ts';
import type { Score } from './score.ts';

/** The result of one balancer on one trace. */
export interface Run {
  readonly trace: string;
  readonly balancer: BalancerName;
  readonly score: Score;
}

type Figure = (scores: readonly Score[]) => number;

const sumOf =
  (figure: (score: Score) => number): Figure =>
  (scores) =>
    scores.reduce((sum, score) => sum + figure(score), 0);
const migrations = sumOf(({ moves }) => moves.length);
const unservedCpuHours = sumOf((score) => score.unservedCpuHours);
const longestSaturation: Figure = (scores) =>
  scores.flatMap(({ saturations }) => saturations).reduce((most, { hours }) => Math.max(most, hours), 0);

const FIGURES = [
  { title: 'HOURS ABOVE 90 %', of: sumOf(({ hotHours }) => hotHours), digits: 1 },
  { title: 'MIGRATIONS', of: migrations, digits: 0 },
  { title: 'CPU HOURS NOT SERVED', of: unservedCpuHours, digits: 1 },
  { title: 'HOURS SATURATED IN A ROW', of: longestSaturation, digits: 1 },
  { title: 'HOURS ABOVE 95 % MEMORY', of: sumOf(({ fullMemoryHours }) => fullMemoryHours), digits: 1 },
];

/** What `Optimize` is to achieve, compared with the simple rule. */
const TARGET = { saturatedHours: 2, unservedFactor: 1.25, migrationFactor: 0.6 } as const;

/** Returns the cells of a row that stands for all these scores. */
export function figuresOf(scores: readonly Score[]): readonly string[] {
  return FIGURES.map(({ of, digits }) => of(scores).toFixed(digits));
}

/** Tabulates the runs. For several traces, it ends with each balancer's sums and longest saturation. */
export function scoreTable(runs: readonly Run[]): Table {
  const byBalancer = Map.groupBy(runs, ({ balancer }) => balancer);
  const totals = [...byBalancer].map(([balancer, own]) => ['all', balancer, ...figuresOf(scoresOf(own))]);
  return {
    columns: [
      { title: 'TRACE' },
      { title: 'BALANCER' },
      ...FIGURES.map(({ title }) => ({ title, align: 'right' }) as const),
    ],
    rows: [
      ...runs.map(({ trace, balancer, score }) => [trace, balancer, ...figuresOf([score])]),
      ...(runs.length > byBalancer.size ? totals : []),
    ],
  };
}

/** Says whether `Optimize` meets each part of its target. Returns no line unless it and the rule have both run. */
export function targetLines(runs: readonly Run[]): readonly string[] {
  const rule = runs.filter(({ balancer }) => balancer === 'rule');
  const optimize = runs.filter(({ balancer }) => balancer === 'Optimize');
  if (rule.length === 0 || optimize.length === 0) return [];
  const isStuck = ({ score }: Run) => longestSaturation([score]) >= TARGET.saturatedHours;
  const cured = new Set(rule.filter((run) => !isStuck(run)).map(({ trace }) => trace));
  const uncured = optimize.filter((run) => isStuck(run) && cured.has(run.trace)).map(({ trace }) => trace);
  const verdict = (isMet: boolean) => (isMet ? 'Met' : 'Missed');
  const compared = (what: string, figure: Figure, factor: number, digits: number) => {
    const [own, rules] = [figure(scoresOf(optimize)), figure(scoresOf(rule))];
    const limit = `at most ${factor} times the rule's ${rules.toFixed(digits)}`;
    return `${verdict(own <= factor * rules)}: ${what} with Optimize: ${own.toFixed(digits)} (target: ${limit}).`;
  };
  const saturated = `Saturated for ${TARGET.saturatedHours} hours in a row with Optimize, but not with the rule`;
  return [
    `${verdict(uncured.length === 0)}: ${saturated}: ${uncured.join(', ') || 'none'}.`,
    compared('CPU hours not served', unservedCpuHours, TARGET.unservedFactor, 1),
    compared('Migrations', migrations, TARGET.migrationFactor, 0),
  ];
}

function scoresOf(runs: readonly Run[]): readonly Score[] {
  return runs.map(({ score }) => score);
}

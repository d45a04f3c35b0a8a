import type { Table } from '../../planner/tables.ts';
import type { BalancerName } from './balancers.ts';
import type { Saturation, Score } from './score.ts';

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
const hotHours = sumOf((score) => score.hotHours);
const migrations = sumOf(({ moves }) => moves.length);
const unservedCpuHours = sumOf((score) => score.unservedCpuHours);
const fullMemoryHours = sumOf((score) => score.fullMemoryHours);
const nodesOutOfMemory = sumOf(({ outOfMemoryNodes }) => outOfMemoryNodes.length);
const longestSaturation: Figure = (scores) =>
  scores.flatMap(({ saturations }) => saturations).reduce((most, { hours }) => Math.max(most, hours), 0);

const FIGURES = [
  { title: 'HOURS ABOVE 90 %', of: hotHours, digits: 1 },
  { title: 'MIGRATIONS', of: migrations, digits: 0 },
  { title: 'CPU HOURS NOT SERVED', of: unservedCpuHours, digits: 1 },
  { title: 'HOURS SATURATED IN A ROW', of: longestSaturation, digits: 1 },
  { title: 'HOURS ABOVE 95 % MEMORY', of: fullMemoryHours, digits: 1 },
  { title: 'NODES OUT OF MEMORY', of: nodesOutOfMemory, digits: 0 },
];

/** What `Optimize` is to achieve, compared with the simple rule. */
const TARGET = { saturatedHours: 2, unservedFactor: 1.25, migrationFactor: 0.6 } as const;
/** With `Cslb`, a node's memory may be above 95 % for this many hours, summed over all traces. */
const CSLB_FULL_MEMORY_HOURS = 24;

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

/** Adds to each run the totals of its balancer over all traces. */
export function withTotals(runs: readonly Run[]) {
  return runs.map((run) => {
    const scores = scoresOf(runs.filter(({ balancer }) => balancer === run.balancer));
    const totals = {
      hotHours: hotHours(scores),
      migrations: migrations(scores),
      unservedCpuHours: unservedCpuHours(scores),
      longestSaturationHours: longestSaturation(scores),
      fullMemoryHours: fullMemoryHours(scores),
      nodesOutOfMemory: nodesOutOfMemory(scores),
    };
    return { ...run, totals };
  });
}

/** Says whether each strategy meets each part of its target. */
export function targetLines(runs: readonly Run[]): readonly string[] {
  return [...cslbTargetLines(runs), ...optimizeTargetLines(runs)];
}

/** Returns no line unless `Cslb` and no balancing have both run. */
function cslbTargetLines(runs: readonly Run[]): readonly string[] {
  const unbalanced = runs.filter(({ balancer }) => balancer === 'none');
  const cslb = runs.filter(({ balancer }) => balancer === 'Cslb');
  if (unbalanced.length === 0 || cslb.length === 0) return [];
  const runsOutAnyway = (trace: string, node: string) =>
    unbalanced.some((run) => run.trace === trace && run.score.outOfMemoryNodes.includes(node));
  const harmed = cslb
    .filter(({ trace, score }) => score.outOfMemoryNodes.some((node) => !runsOutAnyway(trace, node)))
    .map(({ trace }) => trace);
  const fullHours = fullMemoryHours(scoresOf(cslb));
  const unserved = unservedCpuHours(scoresOf(cslb));
  const unservedUnbalanced = unservedCpuHours(scoresOf(unbalanced));
  return [
    `${verdict(harmed.length === 0)}: A node out of memory with Cslb, but not without balancing: ${harmed.join(', ') || 'none'}.`,
    `${verdict(fullHours <= CSLB_FULL_MEMORY_HOURS)}: Hours above 95 % memory with Cslb: ${fullHours.toFixed(1)} (target: at most ${CSLB_FULL_MEMORY_HOURS}).`,
    `${verdict(unserved < unservedUnbalanced)}: CPU hours not served with Cslb: ${unserved.toFixed(1)} (target: fewer than the ${unservedUnbalanced.toFixed(1)} without balancing).`,
  ];
}

/** Returns no line unless `Optimize` and the rule have both run. */
function optimizeTargetLines(runs: readonly Run[]): readonly string[] {
  const rule = runs.filter(({ balancer }) => balancer === 'rule');
  const optimize = runs.filter(({ balancer }) => balancer === 'Optimize');
  if (rule.length === 0 || optimize.length === 0) return [];
  const uncured = optimize
    .filter(({ trace, score }) => rule.some((run) => run.trace === trace && isStuckAlone(score, run.score)))
    .map(({ trace }) => trace);
  const compared = (what: string, figure: Figure, factor: number, digits: number) => {
    const [own, rules] = [figure(scoresOf(optimize)), figure(scoresOf(rule))];
    const limit = `at most ${factor} times the rule's ${rules.toFixed(digits)}`;
    return `${verdict(own <= factor * rules)}: ${what} with Optimize: ${own.toFixed(digits)} (target: ${limit}).`;
  };
  const saturated = `Saturated for ${TARGET.saturatedHours} hours in a row with Optimize, while the rule had cured it`;
  return [
    `${verdict(uncured.length === 0)}: ${saturated}: ${uncured.join(', ') || 'none'}.`,
    compared('CPU hours not served', unservedCpuHours, TARGET.unservedFactor, 1),
    compared('Migrations', migrations, TARGET.migrationFactor, 0),
  ];
}

function verdict(isMet: boolean): string {
  return isMet ? 'Met' : 'Missed';
}

/** Whether a node is saturated for too long, even without the time in which the rule has that failure too. */
function isStuckAlone(own: Score, rule: Score): boolean {
  const isLong = ({ hours }: Saturation) => hours >= TARGET.saturatedHours;
  const pieces = rule.saturations
    .filter(isLong)
    .reduce((left, excused) => left.flatMap((period) => without(period, excused)), own.saturations);
  return pieces.some(isLong);
}

/** Returns the parts of a period before and after another period. */
function without(period: Saturation, other: Saturation): readonly Saturation[] {
  const end = period.hour + period.hours;
  const resumed = Math.max(period.hour, other.hour + other.hours);
  return [
    { ...period, hours: Math.min(end, other.hour) - period.hour },
    { ...period, hour: resumed, hours: end - resumed },
  ].filter(({ hours }) => hours > 0);
}

function scoresOf(runs: readonly Run[]): readonly Score[] {
  return runs.map(({ score }) => score);
}

import { parser } from '@prometheus-io/lezer-promql';
import { documentedMetrics } from '../documentation/documented-metrics.ts';

type SyntaxNode = ReturnType<typeof parser.parse>['topNode'];

/** A series selector in a PromQL expression. */
export interface Selector {
  readonly metric: string;
  /** The names of the matched labels. */
  readonly labels: readonly string[];
}

/** Labels that Prometheus gives every series. */
const TARGET_LABELS = ['namespace', 'job', 'instance', 'pod'];
const HISTOGRAM_SUFFIX = /_(bucket|sum|count)$/;

/**
 * Returns every selector in a PromQL expression, using Prometheus' own grammar. Durations may be Grafana
 * variables.
 *
 * @throws Error if the expression is not valid PromQL.
 */
export function selectorsOf(expression: string): readonly Selector[] {
  const text = withDurations(expression);
  const selectors: { metric: string; labels: string[] }[] = [];
  parser.parse(text).iterate({
    enter(node) {
      if (node.type.isError) throw new Error(`This is not PromQL at '${text.slice(node.from)}': ${text}`);
      const parent = node.node.parent?.name;
      const word = text.slice(node.from, node.to);
      if (node.name === 'Identifier' && parent === 'VectorSelector')
        selectors.push({ metric: word, labels: [] });
      const isMatched = node.name === 'LabelName' && parent === 'UnquotedLabelMatcher';
      // With `=""`, an expression selects the series without this label.
      if (isMatched && !text.startsWith('=""', node.to)) selectors.at(-1)?.labels.push(word);
    },
  });
  return selectors;
}

/**
 * Returns the result's labels if `sum by` or `absent` determines them, or undefined if each series keeps its
 * own.
 */
export function resultLabels(expression: string): readonly string[] | undefined {
  const text = withDurations(expression);
  let node: SyntaxNode | null = parser.parse(text).topNode.firstChild;
  const or = node?.getChild('Or');
  if (or) {
    // The result has the series of both operands.
    const [left, right] = [text.slice(0, or.from), text.slice(or.to)].map(resultLabels);
    return left && right && [...new Set([...left, ...right])];
  }
  // In a comparison or `unless`, the left operand determines the labels.
  while (node?.name === 'BinaryExpr') node = node.firstChild;
  const modifier = node?.getChild('AggregateModifier');
  const grouped = modifier?.getChild('By') ? modifier.getChild('GroupingLabels') : undefined;
  const isAbsent = node?.getChild('FunctionIdentifier')?.getChild('Absent');
  if (grouped) return grouped.getChildren('LabelName').map(({ from, to }) => text.slice(from, to));
  if (node?.name === 'AggregateExpr' && !modifier) return [];
  return isAbsent ? selectorsOf(expression)[0]?.labels : undefined;
}

function withDurations(expression: string): string {
  return expression.replaceAll('$__rate_interval', '5m');
}

/** Returns the metrics and labels in an expression that docs/reference/metrics.md does not list. */
export function undocumentedIn(expression: string): readonly string[] {
  const metrics = documentedMetrics();
  return selectorsOf(expression).flatMap(({ metric, labels }) => {
    const found = metrics.find(
      ({ name, type }) => name === (type === 'histogram' ? metric.replace(HISTOGRAM_SUFFIX, '') : metric),
    );
    if (found === undefined) return [metric];
    const known = [...found.labels.split(', '), ...TARGET_LABELS];
    return labels.filter((label) => !known.includes(label)).map((label) => `${metric}{${label}}`);
  });
}

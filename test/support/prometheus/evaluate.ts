import { parser } from '@prometheus-io/lezer-promql';

type SyntaxNode = ReturnType<typeof parser.parse>['topNode'];
type Labels = Readonly<Record<string, string>>;

interface Sample {
  readonly labels: Labels;
  readonly value: number;
}

type Vector = readonly Sample[];

/** An expression's values, by series. */
export type QueryResult = Readonly<Record<string, number>>;

/**
 * Evaluates PromQL against one scrape. Range functions return the current value and `histogram_quantile`
 * returns its input buckets, which is enough to compare two scrapes.
 *
 * @param samples The result of `parseSamples`.
 * @throws Error for PromQL features that the alerts and dashboards do not use.
 */
export function queryResultsFrom(samples: ReadonlyMap<string, number>): (expression: string) => QueryResult {
  const page = [...samples].map(([series, value]) => ({ labels: labelsOf(series), value }));
  return (expression) => {
    const text = expression
      .replaceAll('$__rate_interval', '5m')
      .replaceAll(/"\$(namespace|policy|cluster)"/g, '".*"');
    const result = resultOf(parser.parse(text).topNode.firstChild, { text, page });
    const vector = typeof result === 'number' ? [{ labels: {}, value: result }] : result;
    return Object.fromEntries(vector.map(({ labels, value }) => [keyOf(withoutName(labels)), value]));
  };
}

interface Query {
  readonly text: string;
  readonly page: Vector;
}

function resultOf(node: SyntaxNode | null, query: Query): Vector | number {
  const children = node ? childrenOf(node) : [];
  const [first = null] = children;
  switch (node?.name) {
    case 'NumberDurationLiteral':
      return Number(textOf(node, query));
    case 'ParenExpr':
    case 'MatrixSelector':
      return resultOf(first, query);
    case 'VectorSelector':
      return query.page.filter(({ labels }) => isSelected(node, labels, query));
    case 'AggregateExpr':
      return aggregate(node, query);
    case 'FunctionCall':
      return call(node, query);
    case 'BinaryExpr':
      return combine(node, query);
    default:
      throw new Error(`cannot evaluate ${node?.name} in ${query.text}`);
  }
}

function isSelected(node: SyntaxNode, labels: Labels, query: Query): boolean {
  const metric = node.getChild('Identifier');
  if (metric && labels.__name__ !== textOf(metric, query)) return false;
  const matchers = node.getChild('LabelMatchers')?.getChildren('UnquotedLabelMatcher') ?? [];
  return matchers.every((matcher) => {
    const [name = '', operator = '', quoted = ''] = childrenOf(matcher).map((part) => textOf(part, query));
    const [wanted, found] = [quoted.slice(1, -1), labels[name] ?? ''];
    const isFound = operator.endsWith('~') ? new RegExp(`^(?:${wanted})$`).test(found) : found === wanted;
    return isFound !== operator.startsWith('!');
  });
}

function aggregate(node: SyntaxNode, query: Query): Vector {
  const modifier = node.getChild('AggregateModifier');
  const by = modifier?.getChild('GroupingLabels')?.getChildren('LabelName') ?? [];
  const names = by.map((name) => textOf(name, query));
  const argument = vectorOf(node.getChild('FunctionCallBody')?.firstChild ?? null, query);
  const groups = Map.groupBy(argument, ({ labels }) => keyOf(matched(labels, names, true)));
  const operation = textOf(node.firstChild, query);
  return [...groups.values()].map((group) => {
    const values = group.map(({ value }) => value);
    const results: Readonly<Record<string, number>> = {
      sum: values.reduce((sum, value) => sum + value, 0),
      max: Math.max(...values),
      count: values.length,
    };
    return { labels: matched(group[0]?.labels ?? {}, names, true), value: results[operation] ?? Number.NaN };
  });
}

function call(node: SyntaxNode, query: Query): Vector {
  const argument = resultOf(node.getChild('FunctionCallBody')?.lastChild ?? null, query);
  if (typeof argument === 'number') return [{ labels: {}, value: argument }];
  if (textOf(node.firstChild, query) !== 'absent')
    return argument.map(({ labels, value }) => ({ labels: withoutName(labels), value }));
  return argument.length > 0 ? [] : [{ labels: {}, value: 1 }];
}

const COMPARISONS: Readonly<Record<string, (left: number, right: number) => boolean>> = {
  '==': (left, right) => left === right,
  '!=': (left, right) => left !== right,
  '>': (left, right) => left > right,
  '>=': (left, right) => left >= right,
  '<': (left, right) => left < right,
};

function combine(node: SyntaxNode, query: Query): Vector {
  const operator = textOf(childrenOf(node)[1] ?? null, query);
  const left = vectorOf(node.firstChild, query);
  const right = resultOf(node.lastChild, query);
  const compare = COMPARISONS[operator];
  if (typeof right === 'number') return compare ? left.filter(({ value }) => compare(value, right)) : [];
  const clause = node.getChild('MatchingModifierClause');
  const names = clause?.getChild('GroupingLabels')?.getChildren('LabelName') ?? [];
  const key = ({ labels }: Sample) =>
    keyOf(
      matched(
        labels,
        names.map((name) => textOf(name, query)),
        clause?.getChild('On') != null,
      ),
    );
  const partners = new Map(right.map((sample) => [key(sample), sample.value]));
  if (operator === 'and') return left.filter((sample) => partners.has(key(sample)));
  if (operator === 'unless') return left.filter((sample) => !partners.has(key(sample)));
  if (operator === 'or') {
    const present = new Set(left.map(key));
    return [...left, ...right.filter((sample) => !present.has(key(sample)))];
  }
  if (operator !== '/') throw new Error(`cannot evaluate ${operator} in ${query.text}`);
  return left.flatMap((sample) => {
    const divisor = partners.get(key(sample));
    return divisor === undefined
      ? []
      : [{ labels: withoutName(sample.labels), value: sample.value / divisor }];
  });
}

/** The labels that take part in a match: only the names, or all but the names. */
function matched(labels: Labels, names: readonly string[], isOnly: boolean): Labels {
  return Object.fromEntries(
    Object.entries(withoutName(labels)).filter(([name]) => names.includes(name) === isOnly),
  );
}

function vectorOf(node: SyntaxNode | null, query: Query): Vector {
  const value = resultOf(node, query);
  if (typeof value !== 'number') return value;
  throw new Error(`a number stands for a vector in ${query.text}`);
}

function childrenOf(node: SyntaxNode): readonly SyntaxNode[] {
  const children: SyntaxNode[] = [];
  for (let child = node.firstChild; child; child = child.nextSibling) children.push(child);
  return children;
}

function textOf(node: SyntaxNode | null, { text }: Query): string {
  return node ? text.slice(node.from, node.to) : '';
}

function labelsOf(series: string): Labels {
  const pairs = series.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g);
  return {
    __name__: series.replace(/\{.*/, ''),
    ...Object.fromEntries([...pairs].map(([, name, value]) => [name, value])),
  };
}

function withoutName({ __name__: _, ...labels }: Labels): Labels {
  return labels;
}

function keyOf(labels: Labels): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}=${value}`)
    .toSorted()
    .join(',');
}

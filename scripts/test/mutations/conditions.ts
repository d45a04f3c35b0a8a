import { type Expression, type Node, parseSync, type Span, Visitor } from 'oxc-parser';

/** Finds the conditions in a source file, and rewrites the file so that each can be changed while it runs. */

/** A condition is deleted by putting a constant in its place. */
export type Mutation = 'inverted' | 'true' | 'false';

export interface Condition extends Span {
  readonly line: number;
  /** The name of the top-level function that contains the condition, or empty outside of one. */
  readonly within: string;
  /** The source, on one line. */
  readonly text: string;
  /** Whether it is a predicate that is passed on, as in `filter(isOwn)`. */
  readonly isFunction: boolean;
  readonly mutations: readonly Mutation[];
}

const ALL: readonly Mutation[] = ['inverted', 'true', 'false'];
/** Only one constant deletes an operand. The other would delete the whole expression. */
const OF_OPERAND = { '&&': ['inverted', 'true'], '||': ['inverted', 'false'] } as const;
const COMPARISONS = ['===', '!==', '<', '<=', '>', '>=', 'in', 'instanceof'];
const TAKES_PREDICATE = /\b(?:filter|find|findIndex|findLast|some|every|partition)$/;
const RETURNS_BOOLEAN = /\.(?:some|every|includes|has)$/;
/** The last operand of `isSet && { field }` is a value. */
const VALUES = ['ObjectExpression', 'ArrayExpression', 'TemplateLiteral', 'Literal'];

/** Returns the conditions in the order of the source, each before those that it contains. */
export function findConditions(file: string, source: string): readonly Condition[] {
  const { program, errors } = parseSync(file, source, { preserveParens: false });
  if (errors[0]) throw new Error(`${file}: ${errors[0].message}`);
  const textOf = ({ start, end }: Span) => source.slice(start, end).replace(/\s+/g, ' ');
  const found = new Map<Node, readonly Mutation[]>();
  const predicates = new Set<Node>();
  const functions: (Span & { readonly name: string })[] = [];
  // Parents are visited first, and know best which role an expression has.
  const add = (node: Node, mutations = ALL) => {
    if (!found.has(node) && !VALUES.includes(node.type)) found.set(node, mutations);
  };
  const addTest = ({ test }: { readonly test: Expression | null }) => test && add(test);
  new Visitor({
    FunctionDeclaration: ({ id, start, end }) => functions.push({ name: id?.name ?? '', start, end }),
    IfStatement: addTest,
    ConditionalExpression: addTest,
    WhileStatement: addTest,
    DoWhileStatement: addTest,
    ForStatement: addTest,
    LogicalExpression({ operator, left, right }) {
      if (operator === '??') return;
      for (const operand of [left, right]) {
        const continuesChain = operand.type === 'LogicalExpression' && operand.operator === operator;
        if (!continuesChain) add(operand, OF_OPERAND[operator]);
      }
    },
    BinaryExpression: (node) => COMPARISONS.includes(node.operator) && add(node),
    UnaryExpression(node) {
      if (node.operator !== '!') return;
      add(node);
      // The mutants of the argument would repeat those of its negation.
      add(node.argument, []);
    },
    CallExpression(node) {
      const [callee, last] = [textOf(node.callee), node.arguments.at(-1)];
      if (RETURNS_BOOLEAN.test(callee)) add(node);
      if (!last || !TAKES_PREDICATE.test(callee)) return;
      predicates.add(last);
      add(last.type === 'ArrowFunctionExpression' && last.expression ? last.body : last);
    },
  }).visit(program);
  return [...found]
    .filter(([, mutations]) => mutations.length > 0)
    .map(([node, mutations]) => ({
      start: node.start,
      end: node.end,
      line: source.slice(0, node.start).split('\n').length,
      within: functions.find(({ start, end }) => start <= node.start && node.end <= end)?.name ?? '',
      text: textOf(node),
      isFunction: predicates.has(node),
      mutations,
    }))
    .sort((one, other) => one.start - other.start || other.end - one.end);
}

/** Wraps each condition in calls of the global `mutationSwitch`, which knows it as `firstId` plus its position. */
export function instrument(source: string, conditions: readonly Condition[], firstId: number): string {
  const characters = source.split('');
  for (const [position, { start, end, isFunction }] of [...conditions.entries()].reverse()) {
    const id = firstId + position;
    const opening = isFunction
      ? `(mutationSwitch.predicate(${id}, `
      : `(mutationSwitch.constant(${id}) ?? mutationSwitch.value(${id}, `;
    characters[start] = opening + characters[start];
    characters[end - 1] += '))';
  }
  return characters.join('');
}

import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseSync, Visitor } from 'oxc-parser';
import {
  type Assertion,
  type Concatenation,
  type Element,
  isDisjointWith,
  JS,
  NFA,
  type NoParent,
  type Transformer,
  transform,
} from 'refa';
import { analyse } from 'scslre';

export interface RegularExpression {
  readonly file: string;
  readonly source: string;
  readonly flags: string;
}

/**
 * Every regular expression in the TypeScript files below a folder, and every `pattern` of a JSON schema
 * there.
 */
export function regularExpressionsIn(folder: string): readonly RegularExpression[] {
  return globSync('**/*.ts', { cwd: folder }).flatMap((file) => {
    const found: RegularExpression[] = [];
    const { program } = parseSync(file, readFileSync(join(folder, file), 'utf8'));
    new Visitor({
      Literal(node) {
        if ('regex' in node) found.push({ file, source: node.regex.pattern, flags: node.regex.flags });
      },
      Property({ key, value }) {
        if (key.type !== 'Identifier' || key.name !== 'pattern') return;
        // ajv compiles patterns with this flag.
        if (value.type === 'Literal' && typeof value.value === 'string')
          found.push({ file, source: value.value, flags: 'u' });
      },
    }).visit(program);
    return found;
  });
}

/**
 * Returns the part of an expression that can take more than linear time, or undefined if there is none. To
 * fix it, anchor it with `^`, exclude the next character from a repetition, or use `indexOf`, `split` or
 * `trimEndOf`.
 */
export function whySlow({ source, flags }: Pick<RegularExpression, 'source' | 'flags'>): string | undefined {
  const [report] = analyse({ source, flags }).reports;
  return report
    ? `${report.type} of ${report.character.literal.source}`
    : overrunsItsOwnBeginning(source, flags);
}

type Elements = readonly NoParent<Element>[];

/**
 * Finds an unbounded repetition that can match its own prefix, which scslre misses. For example, `BEGIN.*END`
 * is retried at each `BEGIN` and scans all later ones every time.
 */
function overrunsItsOwnBeginning(source: string, flags: string): string | undefined {
  const { expression, maxCharacter } = JS.Parser.fromLiteral({ source, flags }).parse();

  function words(elements: Elements): NFA {
    const bare = transform(withoutAssertions(flags), {
      type: 'Expression',
      alternatives: [{ type: 'Concatenation', elements: [...elements] }],
    });
    const automaton = NFA.fromRegex(bare, { maxCharacter });
    automaton.withoutEmptyWord();
    return automaton;
  }

  /** @param isLast Whether nothing follows the alternatives, so that no later element can fail the match. */
  function search(
    alternatives: readonly NoParent<Concatenation>[],
    outside: Elements,
    isLast: boolean,
  ): string | undefined {
    for (const { elements } of alternatives) {
      for (const [index, element] of elements.entries()) {
        const before = [...outside, ...elements.slice(0, index)];
        if (!('alternatives' in element)) continue;
        const ends = isLast && index === elements.length - 1;
        const isUnlimited = element.type === 'Quantifier' && element.max === Number.POSITIVE_INFINITY;
        if (isUnlimited && !ends && !isDisjointWith(words(before), words([element]))) {
          return `what comes before ${JS.toLiteral(element).source} fits into it`;
        }
        const found = element.type === 'Assertion' ? undefined : search(element.alternatives, before, ends);
        if (found !== undefined) return found;
      }
    }
    return undefined;
  }
  return search(expression.alternatives, [], true);
}

/**
 * Removes assertions. A branch after `^` is tried only once and is harmless. Crafted input can satisfy any
 * other assertion.
 */
function withoutAssertions(flags: string): Transformer {
  const nothing: NoParent<Element> = { type: 'Alternation', alternatives: [] };
  const isStart = ({ kind, negate, alternatives: [inner] }: NoParent<Assertion>) => {
    const [character] = inner?.elements ?? [];
    const isAny = character?.type === 'CharacterClass' && character.characters.isAll;
    return kind === 'behind' && negate && isAny && !flags.includes('m');
  };
  return {
    onConcatenation(node, { signalMutation }) {
      if (!node.elements.some(({ type }) => type === 'Assertion')) return;
      node.elements = node.elements.flatMap((element) => {
        if (element.type !== 'Assertion') return [element];
        return isStart(element) ? [nothing] : [];
      });
      signalMutation();
    },
  };
}

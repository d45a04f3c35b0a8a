import { Ajv, type ErrorObject } from 'ajv';
import { QUANTITY } from '../../src/lib/bytes.ts';
import { invalidInput, isOperatorError, messageOf, OperatorError } from '../../src/lib/errors.ts';
import { yamlValue } from '../../src/lib/limited-yaml.ts';
import { trimEndOf } from '../../src/lib/text/trim-end.ts';
import { SCENARIO, type ScenarioDocument } from './document.ts';
import { checkReferences } from './references.ts';
import { fillScenario, type Scenario } from './scenario.ts';

const ajv = new Ajv({
  strict: true,
  strictTypes: false,
  allowUnionTypes: true,
  formats: { regex: isRegularExpression },
});
const validate = ajv.compile<ScenarioDocument>(SCENARIO.schema);

/** Parses and checks a scenario file. Throws `InvalidInput`, which names the first invalid field. */
export function parseScenario(yaml: string): ScenarioDocument {
  let value: unknown;
  try {
    value = yamlValue(yaml);
  } catch (error) {
    if (isOperatorError(error)) throw invalidInput(`The scenario cannot be read: ${error.message}.`, error);
    throw new OperatorError('InvalidInput', `The scenario is not YAML: ${firstLine(messageOf(error))}.`, {
      cause: error,
    });
  }
  return checkScenario(value);
}

/** Checks a scenario and fills in its defaults. Throws `InvalidInput`, which says what is wrong. */
export function createScenario(value: ScenarioDocument): Scenario {
  const document = checkScenario(value);
  const scenario = fillScenario(document);
  checkReferences(scenario, document.events ?? []);
  return scenario;
}

function checkScenario(value: unknown): ScenarioDocument {
  if (validate(value)) return value;
  const error = mostSpecific(validate.errors ?? []);
  throw new OperatorError('InvalidInput', `The scenario is wrong at ${error ? describe(error) : '/'}.`);
}

// Picks the error with the deepest path. An `anyOf` reports one error per alternative, and the deepest error
// is usually the most helpful.
function mostSpecific(errors: readonly ErrorObject[]): ErrorObject | undefined {
  const depth = (error: ErrorObject) => error.instancePath.split('/').length;
  return errors
    .filter((error) => error.keyword !== 'anyOf')
    .reduce<ErrorObject | undefined>(
      (best, error) => (best && depth(best) >= depth(error) ? best : error),
      undefined,
    );
}

function describe(error: ErrorObject): string {
  const place =
    error.instancePath
      .replaceAll(/\/(\d+)/g, '[$1]')
      .replaceAll('/', '.')
      .replace(/^\./, '') || 'the top';
  if (error.keyword === 'additionalProperties') {
    return `${place}: unknown field '${String(error.params.additionalProperty)}'`;
  }
  if (error.keyword === 'enum') {
    return `${place}: must be one of ${(error.params.allowedValues as readonly unknown[]).join(', ')}`;
  }
  if (error.keyword === 'minProperties' || error.keyword === 'maxProperties') {
    return `${place}: an event has 'at' and exactly one action`;
  }
  if (error.keyword === 'pattern') return `${place}: ${patternHint(String(error.params.pattern))}`;
  return `${place}: ${error.message ?? 'is not valid'}`;
}

function patternHint(pattern: string): string {
  if (pattern === QUANTITY.source) return 'must be a number of bytes or a quantity such as 64Gi';
  if (pattern.includes('ms|s|m|h')) return 'must be a duration such as 90s or 1h30m';
  if (pattern.includes('[0-9a-f]{12}')) return 'must be a UUID in lower case';
  if (pattern.includes('@')) return 'must be user@realm';
  return `must match ${pattern}`;
}

function firstLine(text: string): string {
  return trimEndOf(text.split('\n')[0] ?? '', '.:');
}

function isRegularExpression(text: string): boolean {
  try {
    new RegExp(text);
    return true;
  } catch {
    return false;
  }
}

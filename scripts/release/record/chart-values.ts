import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { ciValues } from '../../../test/support/chart/ci-values.ts';
import { chartFolder } from '../../../test/support/chart/helm.ts';
import { DOCUMENTED_VALUES } from '../../../test/support/documentation/documented-values.ts';

export const CHARTS = ['pve-cslb-operator', 'pve-cslb-policies'];

/** Values that a chart accepts, by title: its defaults, its examples, and those of the docs. */
export function chartValues(chart: string): ReadonlyMap<string, object> {
  // Parse as YAML 1.1 like helm, so that an unquoted `no` is false.
  const read = (path: string) => parse(readFileSync(path, 'utf8'), { version: '1.1' }) ?? {};
  const documented = DOCUMENTED_VALUES.filter((values) => values.chart === chart);
  return new Map([
    ['defaults', read(`${chartFolder(chart)}/values.yaml`)],
    ...ciValues(chart).map(({ name, path }): [string, object] => [name, read(path)]),
    ...documented.map(({ place, values }): [string, object] => [place, values]),
  ]);
}

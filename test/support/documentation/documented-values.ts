import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { isRecord } from '../../../src/lib/fields.ts';
import { DOCUMENTED_MANIFESTS } from './documented-manifests.ts';

/** Values of one of our charts that a page shows. */
export interface DocumentedValues {
  readonly place: string;
  readonly chart: string;
  readonly values: object;
}

const PAGES = ['docs/guides/gitops.md', 'docs/guides/proxmox.md'];

/** The values from blocks marked as values, and from the Flux and Argo CD examples. */
export const DOCUMENTED_VALUES: readonly DocumentedValues[] = [
  ...PAGES.flatMap(valuesIn),
  ...DOCUMENTED_MANIFESTS.flatMap(({ place, objects }) =>
    objects.flatMap((object) => {
      const found = releaseOf(object);
      return found ? [{ place, ...found }] : [];
    }),
  ),
];

function valuesIn(page: string): readonly DocumentedValues[] {
  const text = readFileSync(new URL(`../../../${page}`, import.meta.url), 'utf8');
  return [...text.matchAll(/^```yaml values\n(.*?)^```$/gms)].map(({ 1: block = '' }) => ({
    place: page,
    chart: 'pve-cslb-policies',
    values: parse(block),
  }));
}

function releaseOf(object: unknown): Omit<DocumentedValues, 'place'> | undefined {
  if (!isRecord(object) || !isRecord(object.spec)) return undefined;
  const { chartRef, values, source } = object.spec;
  if (isRecord(chartRef) && isRecord(values)) return { chart: String(chartRef.name), values };
  if (!isRecord(source) || !isRecord(source.helm) || !isRecord(source.helm.valuesObject)) return undefined;
  return { chart: String(source.chart), values: source.helm.valuesObject };
}

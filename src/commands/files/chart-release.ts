import { fieldsOf } from '../../lib/fields.ts';

/** Recognizes the objects with which Flux and Argo CD install the policies chart. */

const CHART_NAME = 'pve-cslb-policies';

/** Returns the path of the field for the chart's values, or undefined if the object does not install that chart. */
export function chartValuesField(object: unknown): string | undefined {
  const { kind, spec } = fieldsOf(object);
  const { chart, chartRef, values, source, sources } = fieldsOf(spec);
  if (kind === 'HelmRelease') {
    const names = [fieldsOf(chartRef).name, fieldsOf(fieldsOf(chart).spec).chart];
    return names.some(namesChart) || hasOwnObjects(values) ? 'spec.values' : undefined;
  }
  if (kind !== 'Application') return undefined;
  if (Array.isArray(sources)) return sources.some(isChartSource) ? 'spec.sources[].helm' : undefined;
  return isChartSource(source) ? 'spec.source.helm' : undefined;
}

function isChartSource(source: unknown): boolean {
  const { chart, repoURL, helm } = fieldsOf(source);
  return (
    helm !== undefined && ([chart, repoURL].some(namesChart) || hasOwnObjects(fieldsOf(helm).valuesObject))
  );
}

function namesChart(reference: unknown): boolean {
  return typeof reference === 'string' && reference.endsWith(CHART_NAME);
}

/** Other charts have the values `policies` and `clusters` too, so this looks for a required field of our kinds. */
function hasOwnObjects(values: unknown): boolean {
  const { policies, clusters } = fieldsOf(values);
  const hasField = (entries: unknown, field: string) =>
    Object.values(fieldsOf(entries)).some((entry) => field in fieldsOf(fieldsOf(entry).spec));
  return hasField(policies, 'clusterRef') || hasField(clusters, 'endpoints');
}

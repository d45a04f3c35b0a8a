import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { chartFolder } from './helm.ts';

export interface ValuesFile {
  /** `default-values.yaml` */
  readonly name: string;
  readonly path: string;
}

/** Returns the example values files in a chart's `ci` directory. */
export function ciValues(chart: string): readonly ValuesFile[] {
  const folder = join(chartFolder(chart), 'ci');
  return readdirSync(folder).map((name) => ({ name, path: join(folder, name) }));
}

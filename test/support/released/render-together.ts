import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { chartFolder, runHelm } from '../chart/helm.ts';
import type { CommandResult } from '../processes/run-command.ts';

const SERVED = ['ServiceMonitor', 'PodMonitor', 'PrometheusRule'].map(
  (kind) => `--api-versions=monitoring.coreos.com/v1/${kind}`,
);

/**
 * Renders a chart with each set of values. All sets become dependencies of one umbrella chart, which is much
 * faster than one helm process each. Errors name the rejected sets by title.
 *
 * @param defaults The old chart's defaults, which `helm upgrade --reuse-values` uses instead of the new ones.
 */
export async function renderTogether(
  chart: string,
  values: ReadonlyMap<string, object>,
  defaults?: object,
): Promise<CommandResult> {
  const folder = mkdtempSync(join(tmpdir(), 'pve-cslb-released-'));
  const save = (file: string, content: object) => writeFileSync(join(folder, file), JSON.stringify(content));
  const titles = [...values.keys()];
  const aliasOf = (index: number) => `values-${index}-`;
  try {
    mkdirSync(join(folder, 'charts'));
    cpSync(chartFolder(chart), join(folder, 'charts', chart), { recursive: true });
    if (defaults) save(`charts/${chart}/values.yaml`, defaults);
    // Unlike `*`, this range includes a pre-release.
    const dependencies = titles.map((_, index) => ({
      name: chart,
      version: '>=0.0.0-0',
      alias: aliasOf(index),
    }));
    save('Chart.yaml', { apiVersion: 'v2', name: 'released', version: '0.0.0', dependencies });
    save(
      'values.yaml',
      Object.fromEntries([...values.values()].map((each, index) => [aliasOf(index), each])),
    );
    const result = await runHelm(['template', 'lab', folder, '--is-upgrade', ...SERVED]);
    const withTitle = (text: string, title: string, index: number) => text.replaceAll(aliasOf(index), title);
    return { ...result, stderr: titles.reduce(withTitle, result.stderr) };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

import { renderChart } from '../chart/render-chart.ts';
import type { Lab } from './lab.ts';

/** A test user. The viewer and the editor get the chart's aggregated view and edit roles. */
export type TestUser = 'viewer' | 'editor' | 'stranger';

/** Creates the users in a lab's namespace, and returns their kubeconfigs. */
export async function addUsers(lab: Lab): Promise<Readonly<Record<TestUser, string>>> {
  const { controlPlane, namespace } = lab;
  const objects = await renderChart({ chart: 'pve-cslb-operator', namespace });
  const roles = objects.filter(
    ({ kind, metadata }) => kind === 'ClusterRole' && /:(viewer|editor)$/.test(metadata.name),
  );
  if (roles.length !== 2) throw new Error('The chart has no roles for people.');
  for (const role of roles) await controlPlane.api.create(role);

  async function add(person: TestUser): Promise<string> {
    await lab.kubectl(['create', 'serviceaccount', person]);
    if (person !== 'stranger') {
      const subject = `--serviceaccount=${namespace}:${person}`;
      const role = `--clusterrole=${namespace}:pve-cslb-operator:${person}`;
      await lab.kubectl(['create', 'rolebinding', person, role, subject]);
    }
    return controlPlane.kubeconfigFor({ serviceAccount: { namespace, name: person } });
  }

  return { viewer: await add('viewer'), editor: await add('editor'), stranger: await add('stranger') };
}

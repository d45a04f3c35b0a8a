import type { ClusterView } from '../presentation/cluster-view.ts';
import { LoadHistory } from './charts/load-history.tsx';
import { Nodes } from './charts/nodes.tsx';
import { PolicyControls, type Steering } from './controls.tsx';
import { GuestSearch } from './guest-search.tsx';
import { History } from './history.tsx';
import { Maintenances } from './maintenances.tsx';
import { Overdue } from './old-figures.tsx';
import { Plan } from './plan.tsx';
import { SignIcon } from './sign-icon.tsx';
import type { Source } from './source.ts';
import { Countdown } from './times.tsx';

interface ClusterPageProps {
  readonly cluster: ClusterView;
  readonly source: Source;
  readonly steering: Steering | undefined;
}

/** Shows one cluster: first its state, then what happens next, then the details. */
export function ClusterPage({ cluster, source, steering }: ClusterPageProps) {
  const { sign, headline, why, next, failover, notes, policy, plan, history, maintenances } = cluster;
  return (
    <>
      <Overdue {...cluster} />
      <div class="headline">
        <SignIcon sign={sign} />
        <h1>{headline}</h1>
      </div>
      <p class="why">
        {why} {next && <Countdown to={next} />}
      </p>
      {failover && (
        <p class="why">
          {failover.answer === 'No' && <SignIcon sign="Wrong" />}{' '}
          <strong>Survives a node loss: {failover.answer.toLowerCase()}.</strong> {failover.message}
        </p>
      )}
      {notes?.map((note) => (
        <p class="note" key={note}>
          {note}
        </p>
      ))}
      {policy && steering && <PolicyControls policy={policy} plan={plan} steering={steering} />}
      {cluster.nodes.length > 0 && <Nodes cluster={cluster} source={source} />}
      {cluster.evaluated && cluster.loadSeries && (
        <LoadHistory series={cluster.loadSeries} history={history} />
      )}
      <div class="columns">
        <div>
          {plan && <Plan {...plan} />}
          {history && (steering || history.entries.length > 0) && <History {...history} />}
        </div>
        <div>
          {policy && <GuestSearch {...cluster} source={source} />}
          {maintenances.length > 0 && <Maintenances maintenances={maintenances} />}
        </div>
      </div>
      {policy && (
        <details class="settings">
          <summary>
            Policy {policy.name} <small>{policy.summary}</small>
          </summary>
          <p>Settings are changed where they come from: in Git, or with kubectl.</p>
          <pre>{policy.yaml}</pre>
        </details>
      )}
    </>
  );
}

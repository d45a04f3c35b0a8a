import type { ComponentChildren } from 'preact';
import type { ClusterView } from '../presentation/cluster-view.ts';
import type { StrategyAdviceView } from '../presentation/strategy-advice.ts';
import { LoadHistory } from './charts/load-history.tsx';
import { Nodes } from './charts/nodes.tsx';
import { Message, QuotedCode } from './components/quoted-code.tsx';
import { StatusIcon } from './components/status-icon.tsx';
import { Countdown, PlanState } from './components/times.tsx';
import type { Source } from './data/source.ts';
import type { Actions } from './sections/actions.tsx';
import { MaintenanceToggle, PolicyControls } from './sections/controls.tsx';
import { GuestSearch } from './sections/guest-search.tsx';
import { History } from './sections/history.tsx';
import { Maintenances } from './sections/maintenances.tsx';
import { Plan } from './sections/plan.tsx';
import { Problems } from './sections/problems.tsx';

interface ClusterPageProps {
  readonly cluster: ClusterView;
  readonly source: Source;
  readonly actions: Actions | undefined;
  readonly notices: ComponentChildren;
  readonly isStale: boolean;
}

/** Shows one cluster: first its state, then what happens next, then the details. */
export function ClusterPage({ cluster, source, actions, notices, isStale }: ClusterPageProps) {
  const { indicator, headline, problems, why, next, failover, notes, policy, plan, history, maintenances } =
    cluster;
  const { nextMigrations, planHeading, warnings } = cluster;
  const showsFailover = !problems.some(
    ({ kind }) => kind === 'NoFailover' || (kind === 'PolicyNotReady' && failover?.isFailure),
  );
  const isMaintaining = maintenances.some(({ isRunning }) => isRunning);
  const opensWithMaintenances = maintenances.some(({ isIdle }) => !isIdle);
  return (
    <>
      <div class="headline">
        <StatusIcon indicator={indicator} />
        <h1>{headline}</h1>
      </div>
      <Problems problems={problems} />
      {opensWithMaintenances && <Maintenances maintenances={maintenances} isStale={isStale} />}
      {nextMigrations && <p class="why lead">{nextMigrations}</p>}
      {planHeading?.effect && <p class="why lead">{planHeading.effect}</p>}
      {planHeading && (
        <p class="why">
          <PlanState {...planHeading} />
        </p>
      )}
      <p class="why">
        <QuotedCode text={why} /> {next && !isStale && <Countdown to={next} />}
      </p>
      {warnings?.map((warning) => (
        <p class="why warning" key={warning}>
          <strong>Warning:</strong> <QuotedCode text={warning} />
        </p>
      ))}
      {cluster.strategyAdvice && <StrategyAdvice {...cluster.strategyAdvice} />}
      {failover && showsFailover && (
        <p class="why">
          <strong>Survives a node loss: {failover.answer.toLowerCase()}.</strong>{' '}
          <QuotedCode text={failover.message} />
        </p>
      )}
      {notes?.map((note) => (
        <Message class="note" key={note} text={note} />
      ))}
      {actions && (
        <div class="buttons">
          {policy && <PolicyControls {...cluster} policy={policy} actions={actions} />}
          {maintenances
            .filter(({ isFinished }) => !isFinished)
            .map((maintenance) => (
              <MaintenanceToggle key={maintenance.name} {...maintenance} actions={actions} />
            ))}
        </div>
      )}
      {notices}
      {cluster.nodes.length > 0 && (
        <Nodes cluster={isStale ? { ...cluster, plan: undefined } : cluster} source={source} />
      )}
      {cluster.evaluated && cluster.loadSeries && (
        <LoadHistory series={cluster.loadSeries} history={history} isMaintaining={isMaintaining} />
      )}
      <div class="columns">
        <div>
          {plan && plan.maintenance === undefined && <Plan {...plan} isStale={isStale} />}
          {history && (actions || history.entries.length > 0) && (
            <History {...history} cluster={cluster} source={source} />
          )}
        </div>
        <div>
          {policy && <GuestSearch {...cluster} source={source} />}
          {maintenances.length > 0 && !opensWithMaintenances && (
            <Maintenances maintenances={maintenances} isStale={isStale} />
          )}
        </div>
      </div>
      {policy && (
        <details class="settings">
          <summary>
            Policy {policy.name} <small>{policy.summary}</small>
          </summary>
          <p>Change settings at their source: in Git, or with kubectl.</p>
          <pre>{policy.yaml}</pre>
        </details>
      )}
    </>
  );
}

/** Says what the strategy Optimize would do better, and how to switch to it. */
function StrategyAdvice({ message, instruction, change }: StrategyAdviceView) {
  return (
    <p class="why">
      <QuotedCode text={`${message} ${instruction}`} />
      <br />
      <code>{change}</code>
    </p>
  );
}

import { ascending, descending } from '../../lib/collections.ts';
import type { MaintainedNodeView, MaintenanceView } from '../../presentation/cluster-view.ts';
import type { PreviewView } from '../../presentation/view-preview.ts';
import { FirstItems } from '../components/first-items.tsx';
import { Message } from '../components/quoted-code.tsx';
import { StatusIcon } from '../components/status-icon.tsx';
import { Ago, LocalTimes } from '../components/times.tsx';
import { Plan } from './plan.tsx';

const MAX_NODES = 8;

interface MaintenancesProps {
  readonly maintenances: readonly MaintenanceView[];
  readonly isStale: boolean;
}

/** Shows each maintenance with the progress of its nodes, and beside them the migrations of the active node. */
export function Maintenances({ maintenances, isStale }: MaintenancesProps) {
  const sorted = maintenances.toSorted(descending(({ isRunning }) => Number(isRunning === true)));
  const plan = sorted.find((each) => each.plan)?.plan;
  return (
    <div class="maintenances">
      <section aria-labelledby="maintenances">
        <h2 id="maintenances">Maintenance</h2>
        {sorted.map((each) => (
          <Maintenance key={`${each.namespace}/${each.name}`} {...each} />
        ))}
      </section>
      {plan && <Plan {...plan} isStale={isStale} />}
    </div>
  );
}

function Maintenance(maintenance: MaintenanceView) {
  const { name, indicator, purpose, pause, message, nodes, preview, position, down = [] } = maintenance;
  return (
    <div class="maintenance">
      <p class="said">
        <StatusIcon indicator={indicator} /> <b>{name}</b>, {purpose}
        {position && `, ${position}`}
        {pause && `, ${pause}`}
      </p>
      <FirstItems items={urgentFirst(nodes)} most={MAX_NODES}>
        {(node) => (
          <Node
            key={node.name}
            {...node}
            plan={maintenance.plan}
            message={node.isMessageQuoted ? undefined : node.message}
          />
        )}
      </FirstItems>
      {down.length > 0 && (
        <p>
          <b class="failed">Down now:</b> {down.join(', ')}
        </p>
      )}
      {message !== '' && <Message class="quiet" text={message} />}
      {preview && <Preview {...preview} />}
    </div>
  );
}

/** Puts failed and active nodes first if the list will be truncated, so that they stay visible. */
function urgentFirst(nodes: readonly MaintainedNodeView[]): readonly MaintainedNodeView[] {
  return nodes.length <= MAX_NODES ? nodes : nodes.toSorted(ascending(rankOf));
}

function rankOf({ isFailed, isActive, done, stages }: MaintainedNodeView): number {
  if (isFailed) return 0;
  if (done === stages) return 3;
  return isActive || done > 0 ? 1 : 2;
}

function Node(node: MaintainedNodeView & Pick<MaintenanceView, 'plan'>) {
  const { name, state, done, stages, isActive, isFailed, since, message, plan } = node;
  const pendingClass = (index: number) => (index === done && isActive ? 'current' : '');
  // The current stage fills as guests move. Only the first stage starts empty, because a boot has no measure.
  const movedCount = plan?.migrations.filter((each) => each.state === 'Succeeded').length ?? 0;
  const share = plan ? movedCount / plan.count : Math.min(done, 1);
  return (
    <li>
      <b>{name}</b>
      <span class="bars" aria-hidden="true" style={{ '--share': `${100 * share}%` }}>
        {Array.from({ length: stages }, (_, index) => (
          <i key={`${index}`} class={index < done ? 'done' : pendingClass(index)} />
        ))}
      </span>
      <span class={isFailed ? 'failed' : ''}>
        {isFailed && '✕ '}
        <LocalTimes text={state} />
        {since && (
          <>
            {' ('}
            {isActive ? 'started ' : 'last change '}
            <Ago time={since} />)
          </>
        )}
      </span>
      {message && <Message text={message} />}
    </li>
  );
}

/** Shows what will happen to the guests of each node that waits. It is open if a person has to act. */
function Preview({ turns, remedies }: PreviewView) {
  const isBlocked = remedies.some(({ needsPerson }) => needsPerson);
  return (
    <details class="preview" open={isBlocked}>
      <summary>{isBlocked ? 'Preview: it cannot finish yet' : 'Preview of the remaining nodes'}</summary>
      <dl>
        {turns.map(({ node, outcomes, causes, targets, isEmpty, notes }) => (
          <div key={node}>
            <dt>{node}</dt>
            {outcomes.map(({ label, harm, guests }) => (
              <dd key={label}>
                <b class={harm === 'Blocked' ? 'failed' : ''}>{label}:</b> {guests.join(', ')}
              </dd>
            ))}
            {causes.map((cause) => (
              <Message as="dd" key={cause} class="quiet" text={cause} />
            ))}
            {targets.length > 0 && (
              <dd>
                <b>fills memory:</b> {targets.join(', ')}
              </dd>
            )}
            {isEmpty && <dd class="quiet">no guest has to leave</dd>}
            {notes.map((note) => (
              <Message as="dd" key={note} class="quiet" text={note} />
            ))}
          </div>
        ))}
        {remedies.map(({ advice, isAdviceQuoted, blockers }) => (
          <div key={advice}>
            <Message
              as="dt"
              text={isAdviceQuoted ? 'The advice at the top of this page is for these guests:' : advice}
            />
            {blockers.map((blocker) => (
              <Message as="dd" key={blocker} text={blocker} />
            ))}
          </div>
        ))}
      </dl>
    </details>
  );
}

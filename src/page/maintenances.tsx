import type { MaintainedNodeView, MaintenanceView } from '../presentation/cluster-view.ts';
import { SignIcon } from './sign-icon.tsx';
import { Ago } from './times.tsx';

/** Shows each maintenance with the progress of its nodes. */
export function Maintenances({ maintenances }: { readonly maintenances: readonly MaintenanceView[] }) {
  return (
    <section aria-labelledby="maintenances">
      <h2 id="maintenances">Maintenance</h2>
      {maintenances.map(({ namespace, name, sign, purpose, suspended, message, nodes }) => (
        <div class="maintenance" key={`${namespace}/${name}`}>
          <p class="said">
            <SignIcon sign={sign} /> <b>{name}</b>, {purpose}
            {suspended && ', suspended'}
          </p>
          <p class="quiet">{message}</p>
          <ul>
            {nodes.map((node) => (
              <Node
                key={node.name}
                {...node}
                message={message.includes(node.message ?? '') ? undefined : node.message}
              />
            ))}
          </ul>
        </div>
      ))}
    </section>
  );
}

function Node({ name, state, done, steps, isActive, isFailed, since, message }: MaintainedNodeView) {
  return (
    <li>
      <b>{name}</b>
      <span class="bars" aria-hidden="true">
        {Array.from({ length: steps }, (_, index) => (
          <i key={`${index}`} class={index < done ? 'done' : index === done && isActive ? 'current' : ''} />
        ))}
      </span>
      <span class={isFailed ? 'failed' : ''}>
        {isFailed && '✕ '}
        {state}
        {since && (
          <>
            {isActive ? ', started ' : ', '}
            <Ago time={since} />
          </>
        )}
      </span>
      {message && <p>{message}</p>}
    </li>
  );
}

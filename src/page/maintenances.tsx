import type { MaintainedNodeView, MaintenanceView } from '../presentation/cluster-view.ts';
import { SignIcon } from './sign-icon.tsx';
import { Ago } from './times.tsx';

/** Shows each maintenance with the progress of its nodes. */
export function Maintenances({ maintenances }: { readonly maintenances: readonly MaintenanceView[] }) {
  return (
    <section aria-labelledby="maintenances">
      <h2 id="maintenances">Maintenance</h2>
      {maintenances.map(({ namespace, name, sign, action, message, nodes }) => (
        <div class="maintenance" key={`${namespace}/${name}`}>
          <p class="said">
            <SignIcon sign={sign} /> <b>{name}</b>,{' '}
            {action === 'Reboot' ? 'reboots nodes' : 'keeps a node empty'}
          </p>
          <p class="quiet">{message}</p>
          <ul>
            {nodes.map((node) => (
              <Node key={node.name} {...node} />
            ))}
          </ul>
        </div>
      ))}
    </section>
  );
}

function Node({ name, state, done, steps, isFailed, since, message }: MaintainedNodeView) {
  const isAtWork = done < steps && state !== 'waits' && !isFailed;
  return (
    <li>
      <b>{name}</b>
      <span class="bars" aria-hidden="true">
        {Array.from({ length: steps }, (_, index) => (
          <i key={`${index}`} class={index < done ? 'done' : index === done && isAtWork ? 'current' : ''} />
        ))}
      </span>
      <span class={isFailed ? 'failed' : ''}>
        {isFailed && '✕ '}
        {state}
        {isAtWork && (
          <>
            , began <Ago time={since} />
          </>
        )}
      </span>
      {(isAtWork || isFailed) && message && <p>{message}</p>}
    </li>
  );
}

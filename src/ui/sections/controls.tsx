import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { countOf, present } from '../../lib/text/listing.ts';
import type { ClusterView, MaintenanceView, PlanView, PolicyView } from '../../presentation/cluster-view.ts';
import type { UiAction } from '../../presentation/ui-data.ts';
import { LocalTimes } from '../components/times.tsx';
import type { Actions } from './actions.tsx';

interface WithActions {
  readonly actions: Actions;
}

interface ActionButtonProps extends WithActions {
  readonly action: UiAction;
  readonly isMain?: boolean;
  /** Opens a confirmation instead of running the action. */
  readonly confirm?: () => void;
  readonly children: string;
}

/**
 * A button that runs an action. If the user lacks the RBAC permission, the button is disabled and its tooltip
 * names the missing role.
 */
function ActionButton({ actions, action, isMain, confirm, children }: ActionButtonProps) {
  const denial = actions.denial(action);
  const isDisabled = denial !== undefined || actions.isPending(action);
  return (
    <button
      type="button"
      class={isMain ? 'main' : ''}
      aria-disabled={isDisabled}
      title={denial}
      aria-description={denial}
      onClick={({ detail: clicks }) => {
        // Ignore the second click of a double click. By then, a Suspend button may have turned into Resume.
        if (clicks > 1) return;
        if (confirm && !isDisabled) confirm();
        else void actions.run(action);
      }}
    >
      {children}
    </button>
  );
}

interface ConfirmationProps extends WithActions {
  readonly title: string;
  readonly label: string;
  /** The action to confirm. Undefined if it has become invalid, for example because the plan was replaced. */
  readonly action: UiAction | undefined;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}

function Confirmation({ actions, title, label, action, onClose, children }: ConfirmationProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => dialog.current?.showModal(), []);

  function confirm(): void {
    if (!action) return;
    dialog.current?.close();
    void actions.run(action);
  }

  return (
    <dialog ref={dialog} aria-label={title} onClose={onClose}>
      <h2>{title}</h2>
      {children}
      <p class="quiet">{actions.scope}</p>
      <div class="buttons">
        <button type="button" class="main" aria-disabled={!action} onClick={confirm}>
          {label}
        </button>
        <button type="button" onClick={() => dialog.current?.close()}>
          Cancel
        </button>
      </div>
    </dialog>
  );
}

interface PolicyControlsProps extends WithActions, Pick<ClusterView, 'plan' | 'approvable'> {
  readonly policy: PolicyView;
}

const MAX_CONFIRMED_MIGRATIONS = 8;

/**
 * The approve button and its confirmation dialog. An open dialog keeps showing the same plan, so that the
 * user cannot accidentally approve a newer plan without reviewing it.
 */
function Approval({ policy: { namespace, name }, plan, approvable, actions }: PolicyControlsProps) {
  const [opened, setOpened] = useState<PlanView & NonNullable<ClusterView['approvable']>>();
  const approve = (id: string): UiAction => ({ kind: 'Approve', namespace, name, plan: id });
  const isCurrent = opened?.id === approvable?.id;
  const furtherMigrations = opened?.migrations.slice(MAX_CONFIRMED_MIGRATIONS) ?? [];
  const furtherRestarts = furtherMigrations.filter(({ type }) => type === 'lxc').length;
  return (
    <>
      {plan && approvable && (
        <ActionButton
          actions={actions}
          action={approve(approvable.id)}
          isMain
          confirm={() => setOpened({ ...plan, ...approvable })}
        >
          Approve the plan
        </ActionButton>
      )}
      {opened && (
        <Confirmation
          actions={actions}
          title={`Approve plan ${opened.id} of ${name}?`}
          label={`Approve ${opened.id}`}
          action={isCurrent ? approve(opened.id) : undefined}
          onClose={() => setOpened(undefined)}
        >
          {isCurrent ? (
            <p>
              This allows {countOf(opened.count, 'migration')}.{' '}
              <LocalTimes
                text={present([
                  approvable?.window,
                  `Without an approval, the plan expires at ${opened.expires}.`,
                ]).join(' ')}
              />
            </p>
          ) : (
            <p class="failed" role="alert">
              This plan is gone.{' '}
              {approvable ? 'Cancel, and review the new one.' : 'No plan awaits approval now.'}
            </p>
          )}
          <ul>
            {opened.migrations.slice(0, MAX_CONFIRMED_MIGRATIONS).map((migration) => (
              <li key={migration.vmid}>
                <b>{migration.name}</b> {migration.vmid}: {migration.source} → {migration.target}
                {migration.type === 'lxc' && ', restarts'}
              </li>
            ))}
            {opened.count > MAX_CONFIRMED_MIGRATIONS && (
              <li>
                and {opened.count - MAX_CONFIRMED_MIGRATIONS} more
                {furtherRestarts > 0 && `, with ${countOf(furtherRestarts, 'container restart')}`}
              </li>
            )}
          </ul>
        </Confirmation>
      )}
    </>
  );
}

export function PolicyControls(props: PolicyControlsProps) {
  const { actions, policy } = props;
  const { namespace, name, suspended } = policy;
  const toggle = suspended ? 'Resume' : 'Suspend';
  return (
    <>
      <Approval {...props} />
      <ActionButton actions={actions} action={{ kind: 'Run', namespace, name }}>
        Evaluate now
      </ActionButton>
      <ActionButton actions={actions} action={{ kind: toggle, namespace, name }}>
        {`${toggle} balancing`}
      </ActionButton>
    </>
  );
}

export function MaintenanceToggle({ actions, namespace, name, pause }: WithActions & MaintenanceView) {
  const toggle = pause ? 'Resume' : 'Suspend';
  return (
    <ActionButton actions={actions} action={{ kind: `${toggle}Maintenance`, namespace, name }}>
      {`${toggle} maintenance ${name}`}
    </ActionButton>
  );
}

export function StopEverything({ actions }: WithActions) {
  const [isOpen, setOpen] = useState(false);
  const action = { kind: 'StopEverything' } as const;
  return (
    <>
      <ActionButton actions={actions} action={action} confirm={() => setOpen(true)}>
        Stop everything
      </ActionButton>
      {isOpen && (
        <Confirmation
          actions={actions}
          action={action}
          title="Stop everything?"
          label="Stop everything"
          onClose={() => setOpen(false)}
        >
          <p>
            This stops every policy and maintenance that you may change. Migrations and reboots in flight
            still finish.
          </p>
        </Confirmation>
      )}
    </>
  );
}

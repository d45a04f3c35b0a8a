import { useRef, useState } from 'preact/hooks';
import type { ClusterView, PolicyView } from '../presentation/cluster-view.ts';
import type { ActionResult, PageAction, PageState } from '../presentation/page-data.ts';
import type { Source } from './source.ts';
import { shortTime } from './times.tsx';

/** Runs the actions of buttons. Results are shown elsewhere, because a button may disappear meanwhile. */
export interface Steering {
  press(action: PageAction): Promise<void>;
  /** Returns a message that names the permission which the user lacks for the action. */
  lackOf(action: PageAction): string | undefined;
}

/** Returns the controls and the last action's result. A read-only UI has no controls. */
export function useSteering(source: Source, rights: PageState['rights']) {
  const [result, setResult] = useState<ActionResult>();
  const steering: Steering | undefined = rights && {
    lackOf: (action) => lackOf(action, rights),
    async press(action) {
      const refuse = (why: unknown) => ({ lines: [String(why)], isDone: false });
      const lack = lackOf(action, rights);
      setResult(lack ? refuse(lack) : await source.act(action).catch(refuse));
    },
  };
  return { steering, result: result && <Result result={result} close={() => setResult(undefined)} /> };
}

function lackOf(action: PageAction, rights: NonNullable<PageState['rights']>): string | undefined {
  if (action.kind !== 'StopEverything') return rights[action.namespace] ?? undefined;
  // Stopping everything needs permission in at least one namespace.
  const lacks = Object.values(rights);
  return lacks.includes(null) ? undefined : (lacks[0] ?? undefined);
}

function Result({ result, close }: { readonly result: ActionResult; readonly close: () => void }) {
  return (
    <div class={result.isDone ? 'result' : 'result refused'} role="status">
      <pre>{result.lines.join('\n')}</pre>
      <button type="button" onClick={close}>
        Close
      </button>
    </div>
  );
}

interface ActionButtonProps {
  readonly steering: Steering;
  readonly action: PageAction;
  readonly isMain?: boolean;
  /** The confirmation dialog, if the action needs one. */
  readonly question?: { readonly title: string; readonly text: string; readonly answer: string };
  readonly children: string;
}

/** A button that runs an action. Without permission, it stays visible and names the missing permission. */
function ActionButton({ steering, action, isMain, question, children }: ActionButtonProps) {
  const lack = steering.lackOf(action);
  const dialog = useRef<HTMLDialogElement>(null);
  const [isBusy, setBusy] = useState(false);

  async function run(): Promise<void> {
    dialog.current?.close();
    setBusy(true);
    await steering.press(action);
    setBusy(false);
  }

  return (
    <>
      <button
        type="button"
        class={isMain ? 'main' : ''}
        aria-disabled={Boolean(lack) || isBusy}
        title={lack}
        aria-description={lack}
        onClick={() => {
          if (dialog.current && !lack) dialog.current.showModal();
          else void run();
        }}
      >
        {children}
      </button>
      {question && (
        <dialog ref={dialog} aria-label="Please confirm">
          <h2>{question.title}</h2>
          <p>{question.text}</p>
          <div class="buttons">
            <button type="button" class="main" onClick={() => void run()}>
              {question.answer}
            </button>
            <button type="button" onClick={() => dialog.current?.close()}>
              Cancel
            </button>
          </div>
        </dialog>
      )}
    </>
  );
}

interface PolicyControlsProps extends Pick<ClusterView, 'plan'> {
  readonly policy: PolicyView;
  readonly steering: Steering;
}

export function PolicyControls({ policy, plan, steering }: PolicyControlsProps) {
  const { namespace, name, suspended } = policy;
  const object = { namespace, name };
  const approvable = plan?.approvable;
  return (
    <div class="buttons">
      {approvable && (
        <ActionButton
          steering={steering}
          action={{ kind: 'Approve', ...object, plan: approvable.id }}
          isMain
          question={{
            title: `Approve plan ${approvable.id}?`,
            text: `Its migrations begin at once: ${plan?.count}. It waits until ${shortTime(approvable.expires)}.`,
            answer: `Approve ${approvable.id}`,
          }}
        >
          Approve the plan
        </ActionButton>
      )}
      <ActionButton steering={steering} action={{ kind: 'Run', ...object }}>
        Run now
      </ActionButton>
      <ActionButton steering={steering} action={{ kind: suspended ? 'Resume' : 'Suspend', ...object }}>
        {suspended ? 'Resume' : 'Suspend'}
      </ActionButton>
    </div>
  );
}

export function StopEverything({ steering }: { readonly steering: Steering }) {
  return (
    <ActionButton
      steering={steering}
      action={{ kind: 'StopEverything' }}
      question={{
        title: 'Stop everything?',
        text: 'This suspends every policy and every maintenance that you may change. Migrations and reboots under way go on to their end.',
        answer: 'Stop everything',
      }}
    >
      Stop everything
    </ActionButton>
  );
}

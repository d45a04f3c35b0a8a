import { useEffect, useRef, useState } from 'preact/hooks';
import {
  type ActionLine,
  type ActionResult,
  failedAction,
  permissionKey,
  type UiAction,
  type UiState,
} from '../../presentation/ui-data.ts';
import { Message, QuotedCode } from '../components/quoted-code.tsx';
import { shortTime } from '../components/times.tsx';
import type { Source } from '../data/source.ts';

/**
 * Runs the actions that buttons trigger. An action's state is kept here and not in its button, because the
 * button may be unmounted before the action ends.
 */
export interface Actions {
  /** The Kubernetes context and namespaces that the actions apply to. */
  readonly scope: string;
  run(action: UiAction): Promise<void>;
  isPending(action: UiAction): boolean;
  /** Returns why the user may not run the action, or undefined if they may. */
  denial(action: UiAction): string | undefined;
}

interface Notice {
  readonly action: UiAction;
  readonly outcome: 'Pending' | 'Unknown' | ActionResult['outcome'];
  readonly lines: readonly ActionLine[];
  /** When the action ended, in milliseconds since the epoch. It shows the user how old the notice is. */
  readonly endedAt?: number;
}

const LABELS: Readonly<Record<UiAction['kind'], string>> = {
  Approve: 'Approve the plan of',
  Run: 'Evaluate policy',
  Suspend: 'Suspend policy',
  Resume: 'Resume policy',
  SuspendMaintenance: 'Suspend maintenance',
  ResumeMaintenance: 'Resume maintenance',
  StopEverything: 'Stop everything',
};

const OUTCOME_LABELS: Readonly<Record<Notice['outcome'], string>> = {
  Pending: 'pending',
  Done: 'done',
  Unconfirmed: 'not confirmed',
  StillSuspended: 'still suspended',
  Failed: 'failed',
  Unknown: 'outcome unknown',
};

const CONNECTION_LOST = {
  ...failedAction(
    'The connection to `kubectl cslb ui` failed. Use `kubectl cslb` in a terminal to check the state and try again.',
  ),
  outcome: 'Unknown',
} as const;

/**
 * A hook that returns `actions` for the buttons, and `notices` that show each action's progress and result.
 * `actions` is undefined if the UI is read-only.
 */
export function useActions(source: Source, page: UiState | undefined) {
  const [notices, setNotices] = useState<readonly Notice[]>([]);
  const permissions = page?.denials;
  const isPending = (action: UiAction) =>
    notices.some((each) => each.outcome === 'Pending' && keyOf(each.action) === keyOf(action));
  const denial = (action: UiAction) => denialOf(action, permissions ?? {});

  async function execute(action: UiAction): Promise<Notice> {
    const denied = denial(action);
    const result = denied ? failedAction(denied) : await source.act(action).catch(() => CONNECTION_LOST);
    return { action, ...result };
  }

  async function run(action: UiAction): Promise<void> {
    if (isPending(action)) return;
    const pending: Notice = { action, outcome: 'Pending', lines: [] };
    setNotices((all) => [...all.filter(({ outcome }) => outcome === 'Pending'), pending]);
    const result = { ...(await execute(action)), endedAt: Date.now() };
    setNotices((all) => all.map((each) => (each === pending ? result : each)));
  }

  const actions: Actions | undefined = permissions && { scope: page.source, run, isPending, denial };
  return {
    actions,
    notices: (
      <div class="notices" role="status">
        {notices.map((notice) => (
          <NoticeBox
            key={keyOf(notice.action)}
            {...notice}
            close={() => setNotices((all) => all.filter((each) => each !== notice))}
          />
        ))}
      </div>
    ),
  };
}

function keyOf(action: UiAction): string {
  return JSON.stringify(action);
}

function denialOf(action: UiAction, permissions: NonNullable<UiState['denials']>): string | undefined {
  if (action.kind === 'StopEverything') {
    // Allow "Stop everything" if the user has any write permission. The action suspends only the objects that
    // the user may change.
    const denials = Object.values(permissions);
    return denials.includes(null) ? undefined : (denials[0] ?? undefined);
  }
  const isMaintenance = action.kind === 'SuspendMaintenance' || action.kind === 'ResumeMaintenance';
  return (
    permissions[permissionKey(isMaintenance ? 'NodeMaintenance' : 'BalancePolicy', action.namespace)] ??
    undefined
  );
}

/** How long an action may be pending before the notice explains the delay. */
const SLOW_ACTION_MS = 2_000;

function NoticeBox({ action, outcome, lines, endedAt, close }: Notice & { readonly close: () => void }) {
  const box = useRef<HTMLDivElement>(null);
  const [isSlow, setSlow] = useState(false);
  useEffect(() => {
    box.current?.scrollIntoView({ block: 'nearest' });
    setSlow(false);
    if (outcome !== 'Pending') return undefined;
    const timer = setTimeout(() => setSlow(true), SLOW_ACTION_MS);
    return () => clearTimeout(timer);
  }, [outcome]);
  const isStop = action.kind === 'StopEverything';
  const delay = isStop
    ? 'Not confirmed yet, trying again for up to five minutes.'
    : 'Waiting for a response.';
  // An approval is stored at once, but its migrations are not done.
  const heading =
    action.kind === 'Approve' && outcome === 'Done'
      ? `Approved the plan of ${action.name}`
      : `${LABELS[action.kind]}${isStop ? '' : ` ${action.name}`}: ${OUTCOME_LABELS[outcome]}`;
  return (
    <div class="notice" data-state={OUTCOME_LABELS[outcome]} ref={box}>
      <b>{heading}</b>
      {endedAt !== undefined && ` at ${shortTime(endedAt)}`}
      {outcome === 'Pending' ? (
        isSlow && <p>{delay}</p>
      ) : (
        <>
          <pre>
            {lines.map(({ level, text }) =>
              level === 'info' ? (
                <QuotedCode key={text} text={`${text}\n`} />
              ) : (
                <Message as="strong" key={text} text={`${text}\n`} />
              ),
            )}
          </pre>
          <button type="button" onClick={close}>
            Close
          </button>
        </>
      )}
    </div>
  );
}

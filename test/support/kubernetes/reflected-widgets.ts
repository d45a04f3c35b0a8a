import { createReflector, type ObjectChange } from '../../../src/kubernetes/runtime/reflector.ts';
import { createRecordingLogger } from '../commands/recording-logger.ts';
import { createVirtualClock } from '../virtual-time/virtual-clock.ts';
import { createFakeApiClient } from './fake-api-client.ts';
import { WIDGET, type Widget } from './widget.ts';

interface Options {
  readonly random?: () => number;
  readonly onBug?: (bug: unknown) => void;
}

/**
 * Creates a Widget reflector with an in-memory API server and a virtual clock, and records what it delivers.
 */
export function reflectedWidgets({ random = () => 0.5, onBug }: Options = {}) {
  const clock = createVirtualClock();
  const client = createFakeApiClient();
  const logger = createRecordingLogger(onBug);
  const reflector = createReflector<Widget>({ client, kind: WIDGET, clock, logger, random });
  const controller = new AbortController();
  const changes: string[] = [];
  reflector.onChange((change) => changes.push(describeChange(change)));
  return {
    clock,
    client,
    logger,
    reflector,
    changes,
    async start() {
      reflector.start(controller.signal);
      await clock.advance(0);
    },
    stop: () => controller.abort(new Error('stopped')),
    count: (call: string) => client.calls.filter((made) => made.call === call).length,
  };
}

export function describeChange(change: ObjectChange<Widget>): string {
  return `${change.kind} ${change.object.metadata.name} ${change.object.spec?.size}`;
}

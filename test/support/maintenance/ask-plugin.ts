import { runCommandLine } from '../../../src/commands/command-line.ts';
import { KUBECTL_COMMANDS, KUBECTL_CSLB } from '../../../src/commands/kubectl/kubectl-commands.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { recordedIo } from '../commands/command-io.ts';
import { startPolicyServer } from '../kubernetes/policy-server.ts';
import type { withViews } from './drain-of-three.ts';

/** Runs `kubectl cslb` on a copy of the site's objects, and returns its output on one line. */
export async function askPlugin(
  site: Pick<ReturnType<typeof withViews>, 'stored' | 'clock'>,
  ...words: readonly string[]
): Promise<string> {
  const server = await startPolicyServer();
  server.put(...site.stored());
  const io = recordedIo({
    env: { KUBECONFIG: server.kubeconfig },
    clock: { ...systemClock, now: site.clock.now },
  });
  await runCommandLine([...words, '--all-namespaces'], io, KUBECTL_COMMANDS, KUBECTL_CSLB).finally(
    server.close,
  );
  return (io.written.stdout + io.written.stderr).replaceAll(/\s+/g, ' ');
}

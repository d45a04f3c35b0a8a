import { runHelm } from './helm.ts';

/** Runs helm against a kubeconfig's cluster and returns its stdout. Throws on failure. */
export async function helmOnCluster(
  kubeconfig: string,
  args: readonly string[],
  input = '',
): Promise<string> {
  const { code, stdout, stderr } = await runHelm(args, { kubeconfig, input });
  if (code !== 0) throw new Error(`helm ${args.join(' ')} failed: ${stderr.trim()}`);
  return stdout;
}

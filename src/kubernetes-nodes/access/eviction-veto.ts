import { ApiError } from '../../kubernetes/client/api-error.ts';
import { RequestFailure } from './api-server.ts';

/** A 403 response to an eviction that the operator was authorized to request. */
class EvictionVeto extends RequestFailure {
  override get isDenied(): boolean {
    return false;
  }
}

/**
 * The messages with which the API server rejects an eviction after it has authorized the request. They come
 * from the NamespaceLifecycle admission plugin, the eviction handler and dynamic admission control.
 */
const VETOES = [
  ['because it is being terminated', 'its namespace is being deleted'],
  ['poddisruptionbudget.policy "', 'a PodDisruptionBudget keeps it'],
  ['admission webhook "', 'an admission webhook or policy keeps it'],
  ["ValidatingAdmissionPolicy '", 'an admission webhook or policy keeps it'],
] as const;

/**
 * Rethrows the error of an eviction. A 403 with a known cause becomes a `RequestFailure` that does not count
 * as denied. Any other 403 means a missing permission, whichever authorizer or proxy has sent it.
 */
export function rethrowVeto(error: unknown): never {
  if (!(error instanceof ApiError) || error.status !== 403) throw error;
  const [, cause] = VETOES.find(([text]) => error.serverMessage.includes(text)) ?? [];
  throw cause === undefined ? error : new EvictionVeto(`HTTP 403: ${cause}`, error.status);
}

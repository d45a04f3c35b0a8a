import { Counter, Gauge, Histogram, type Registry } from 'prom-client';
import type { ApiClientObserver } from '../../kubernetes/client/api-client.ts';
import type { LeaderObserver } from '../../kubernetes/leader/leader-elector.ts';

const BUCKETS = [0.005, 0.025, 0.1, 0.25, 0.5, 1, 2, 4, 8, 15, 30, 60];
const METHODS = ['GET', 'POST', 'PUT', 'PATCH'] as const;

/** Registers metrics for Kubernetes API requests, named as in client-go. */
export function registerKubernetesClientMetrics(registry: Registry, host: string): ApiClientObserver {
  const requests = new Counter({
    name: 'rest_client_requests_total',
    help: 'How many requests the operator has sent to the Kubernetes API, by the status code of the response, or <error> if there was none.',
    labelNames: ['code', 'method', 'host'],
    registers: [registry],
  });
  const duration = new Histogram({
    name: 'rest_client_request_duration_seconds',
    help: 'How long the Kubernetes API took to start its response, in seconds.',
    labelNames: ['verb', 'host'],
    buckets: BUCKETS,
    registers: [registry],
  });
  for (const method of METHODS) {
    for (const code of ['200', '<error>']) requests.inc({ code, method, host }, 0);
    duration.zero({ verb: method, host });
  }
  return {
    requestEnded({ method, status = '<error>', milliseconds }) {
      requests.inc({ code: String(status), method, host });
      duration.observe({ verb: method, host }, milliseconds / 1_000);
    },
  };
}

/** Registers the leader election gauge, named as in controller-runtime. */
export function registerLeaderMetrics(registry: Registry, lease: string | undefined): LeaderObserver {
  const status = new Gauge({
    name: 'leader_election_master_status',
    help: 'Is 1 if this operator leads, and 0 if it waits for the Lease of this name. Absent without leader election.',
    labelNames: ['name'],
    registers: [registry],
  });
  const setLeader = (isLeader: boolean) =>
    lease !== undefined && status.set({ name: lease }, Number(isLeader));
  setLeader(false);
  return { leadershipChanged: setLeader };
}

import { Counter, Histogram, type Registry } from 'prom-client';
import {
  type EndedRequest,
  type ProxmoxClientObserver,
  REQUEST_FAILURES,
} from '../../proxmox/client/client-observer.ts';

const METHODS = ['GET', 'POST'] as const;
const BUCKETS = [0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 20, 35, 60];

/**
 * Registers metrics for Proxmox API requests. An endpoint's series are removed once no PveCluster uses the
 * endpoint.
 */
export function registerProxmoxClientMetrics(registry: Registry, detailed: Registry): ProxmoxClientObserver {
  const byEndpoint = registerSeries(detailed, 'ByEndpoint');
  const all = [registerSeries(registry, 'Together'), byEndpoint];
  // Endpoints are reference-counted, because two PveClusters may share one.
  const referenceCounts = new Map<string, number>();
  return {
    opened(endpoints) {
      for (const endpoint of endpoints) {
        const before = referenceCounts.get(endpoint) ?? 0;
        referenceCounts.set(endpoint, before + 1);
        if (before === 0) byEndpoint.initialize(endpoint);
      }
    },
    requestEnded(request) {
      // Ignore responses that arrive after `closed()`, so that they do not recreate the removed series.
      if (referenceCounts.has(request.endpoint)) for (const series of all) series.count(request);
    },
    closed(endpoints) {
      for (const endpoint of endpoints) {
        const left = (referenceCounts.get(endpoint) ?? 0) - 1;
        if (left > 0) referenceCounts.set(endpoint, left);
        else if (referenceCounts.delete(endpoint)) for (const series of all) series.remove(endpoint);
      }
    },
  };
}

/** @param durations `ByEndpoint` adds 32 histogram series per endpoint. */
function registerSeries(registry: Registry, durations: 'Together' | 'ByEndpoint') {
  const isByEndpoint = durations === 'ByEndpoint';
  const requests = new Counter({
    name: 'pve_cslb_proxmox_requests_total',
    help: 'How many requests the operator has sent to the endpoint of a Proxmox cluster.',
    labelNames: ['endpoint', 'method'],
    registers: [registry],
  });
  const failures = new Counter({
    name: 'pve_cslb_proxmox_request_errors_total',
    help: 'How many requests to the endpoint of a Proxmox cluster have failed, by cause. Absent before the first failure.',
    labelNames: ['endpoint', 'class'],
    registers: [registry],
  });
  const seconds = new Counter({
    name: 'pve_cslb_proxmox_request_seconds_total',
    help: 'How long all requests to the endpoint of a Proxmox cluster took together, in seconds, including failed ones.',
    labelNames: ['endpoint'],
    registers: [registry],
  });
  const duration = new Histogram({
    name: 'pve_cslb_proxmox_request_duration_seconds',
    help: 'How long requests to Proxmox clusters took, in seconds, including failed ones.',
    labelNames: isByEndpoint ? ['endpoint', 'method'] : ['method'],
    buckets: BUCKETS,
    registers: [registry],
  });
  if (!isByEndpoint) for (const method of METHODS) duration.zero({ method });
  return {
    initialize(endpoint: string): void {
      for (const method of METHODS) {
        requests.inc({ endpoint, method }, 0);
        duration.zero({ endpoint, method });
      }
      for (const failure of REQUEST_FAILURES) failures.inc({ endpoint, class: failure }, 0);
    },
    count({ endpoint, method, failure, milliseconds }: EndedRequest): void {
      requests.inc({ endpoint, method });
      seconds.inc({ endpoint }, milliseconds / 1_000);
      duration.observe(isByEndpoint ? { endpoint, method } : { method }, milliseconds / 1_000);
      if (failure) failures.inc({ endpoint, class: failure });
    },
    remove(endpoint: string): void {
      for (const method of METHODS) {
        requests.remove({ endpoint, method });
        if (isByEndpoint) duration.remove({ endpoint, method });
      }
      seconds.remove({ endpoint });
      for (const failure of REQUEST_FAILURES) failures.remove({ endpoint, class: failure });
    },
  };
}

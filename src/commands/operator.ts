import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { pino } from 'pino';
import project from '../../package.json' with { type: 'json' };
import { createApiClient } from '../kubernetes/client/api-client.ts';
import { connectInline, type KubeConnection } from '../kubernetes/kubeconfig/kube-connection.ts';
import { loadKubeConfig } from '../kubernetes/kubeconfig/load-kubeconfig.ts';
import { createLeaderElector } from '../kubernetes/leader/leader-elector.ts';
import { whenAborted } from '../lib/abort.ts';
import { systemClock as clock } from '../lib/clock.ts';
import { isOperatorError } from '../lib/errors.ts';
import type { Logger } from '../lib/logger.ts';
import { createOperator } from '../operator/controllers/operator.ts';
import { openTenantClient } from '../operator/kubernetes-nodes/access/tenant-client.ts';
import { createOperatorMetrics, type OperatorMetrics } from '../operator/metrics/operator-metrics.ts';
import { createThreadedPlanner } from '../plan-worker/threaded-planner.ts';
import { createProxmoxClient } from '../proxmox/client/client.ts';
import { createProxmoxCluster } from '../proxmox/proxmox-cluster.ts';
import {
  createCacheBudget,
  createMemoryBudget,
  type OpenAccount,
} from '../proxmox/responses/memory-budget.ts';
import { buildCommit } from './build-commit.ts';
import type { Command, CommandIo, TextSink } from './command.ts';
import { FLAGS, type OperatorFlags, readFlags } from './operator/flags.ts';
import { healthRoutes, monitorEventLoop } from './operator/health.ts';
import { type HttpRoutes, type HttpServer, type ListenAddress, serve } from './operator/http-server.ts';
import { tuneV8ForOperator } from './v8-flags.ts';

/** How long work in progress may continue after SIGTERM or SIGINT. Kubernetes sends SIGKILL after 30 s. */
const GRACE_MS = 20_000;
const API_TIMEOUT_MS = 15_000;

export const operator: Command = {
  help: {
    usage: ['cslb operator [OPTIONS]'],
    body: [
      'Runs the controllers until SIGINT or SIGTERM; a second signal exits immediately. Migrations in ' +
        'flight continue in Proxmox VE, and the next start resumes tracking them. Replicas elect a leader ' +
        'through a Lease. Logs are JSON lines on stdout.',
      { title: 'Options', options: FLAGS },
      'Each can be set in the environment, --log-level as LOG_LEVEL, but --context as KUBE_CONTEXT.',
    ],
    examples: [
      'cslb operator --leader-election-namespace pve-cslb-system',
      'cslb operator --leader-elect=false --watch-namespaces proxmox --log-level debug',
    ],
  },
  options: FLAGS,
  async run(args, io) {
    const flags = readFlags(args, io.env);
    const logger = createJsonLogger(flags.logLevel, io.stdout);
    io.beforeCrash((error, origin) =>
      logger.fatal({ err: error, origin }, 'Exiting after an unexpected error'),
    );
    const kubeConfig = loadKubeConfig(flags);
    const ended = new AbortController();
    try {
      await runOperator(flags, kubeConfig, logger, io, ended.signal);
      return 0;
    } catch (error) {
      // Usage errors go to the terminal, and all other errors to the log.
      if (isOperatorError(error) && error.action === 'User') throw error;
      const fields = isOperatorError(error) ? { code: error.code, error: error.message } : { err: error };
      logger.fatal(fields, 'Operator ended');
      return 1;
    } finally {
      ended.abort();
      await kubeConfig.close();
    }
  },
};

/** @param ended Aborted after everything else has stopped. */
async function runOperator(
  flags: OperatorFlags,
  kubeConfig: KubeConnection,
  jsonLogger: Logger,
  io: CommandIo,
  ended: AbortSignal,
): Promise<void> {
  const scaleV8 = tuneV8ForOperator();
  const { leaderElection } = flags;
  const signal = io.stopSignal();
  const instance = io.env.POD_NAME ?? hostname();
  const eventLoop = monitorEventLoop(clock, ended);
  // Only the leader reports policy and cluster metrics.
  const isLeader = () => elector === undefined || elector.renewalAgeMs() !== undefined;
  const metrics = createOperatorMetrics({
    version: project.version,
    clock,
    eventLoopLagMs: eventLoop.lagMs,
    lease: leaderElection?.lease.name,
    apiServer: new URL(kubeConfig.server).host,
    policies: () => (isLeader() ? operator.policies() : []),
    clusters: () => (isLeader() ? operator.clusters() : []),
    maintenances: () => (isLeader() ? operator.maintenances() : []),
    bootTimeOf: (cluster, node) => operator.bootTimeOf(cluster, node),
    unsavedCheckpoints: () => operator.unsavedCheckpoints(),
  });
  const logger = metrics.withBugCounter(jsonLogger);
  const access = { userAgent: 'pve-cslb-operator', requestTimeoutMs: API_TIMEOUT_MS, clock, logger };
  const client = createApiClient({ kubeConfig, ...access, observer: metrics.kubernetesClient });
  const elector =
    leaderElection &&
    createLeaderElector({
      ...leaderElection,
      client,
      // Add a UUID, because two processes can share a pod name: the container may restart while its old
      // process still hangs.
      identity: `${instance}_${randomUUID()}`,
      clock,
      random: Math.random,
      logger,
      observer: metrics.leader,
    });
  logger.info({ version: project.version, commit: buildCommit() }, 'Starting pve-cslb-operator');
  const responseMemory = createMemoryBudget();
  const cacheMemory = createCacheBudget();
  const operator = createOperator({
    client,
    openProxmox({ tenant, ...connection }) {
      scaleV8(operator.clusters().length);
      const openAccount: OpenAccount = (maxBytes) => responseMemory.open(tenant, maxBytes);
      const observer = metrics.proxmoxClient;
      const proxmox = createProxmoxClient({ ...connection, openAccount, clock, logger, observer });
      const openCacheAccount: OpenAccount = (maxBytes) => cacheMemory.open(tenant, maxBytes);
      return createProxmoxCluster(proxmox, openAccount, { openCacheAccount, clock, logger });
    },
    openKubernetes: (credentials, tenant) =>
      openTenantClient({ kubeConfig: connectInline(credentials), ...access }, (maxBytes) =>
        responseMemory.open(tenant, maxBytes),
      ),
    planner: createThreadedPlanner({ clock, logger }),
    instance,
    ...(io.env.POD_NAMESPACE && { ownPod: { namespace: io.env.POD_NAMESPACE, name: instance } }),
    namespaces: flags.namespaces,
    checkpointConfigMap: flags.checkpointConfigMap,
    ...(flags.nodeLabels && { nodeLabels: flags.nodeLabels }),
    ...(flags.evictsPodsFor && { evictsPodsFor: flags.evictsPodsFor }),
    clock,
    random: Math.random,
    logger,
    signal,
    graceSignal: graceAfter(signal, ended),
    ...(elector ? { elector } : {}),
    observers: metrics.observers,
  });
  const lease = elector &&
    leaderElection && { elector, leaseDurationMs: leaderElection.timing.leaseDurationMs };
  const servers: HttpServer[] = [];
  async function open(flag: string, address: ListenAddress | undefined, routes: HttpRoutes): Promise<void> {
    if (!address) return;
    const server = await serve(flag, address, routes);
    servers.push(server);
    const { host = 'all' } = address;
    logger.info({ host, port: server.port, paths: Object.keys(routes) }, 'Serving HTTP');
  }
  try {
    await open('--health-address', flags.healthAddress, healthRoutes({ eventLoop, operator, lease, signal }));
    await open('--metrics-address', flags.metricsAddress, metricsRoutes(metrics));
    await operator.run();
  } finally {
    await Promise.all(servers.map((server) => server.close()));
  }
}

/** Returns a signal that is aborted `GRACE_MS` after `signal`. Aborting `ended` cancels the timer. */
function graceAfter(signal: AbortSignal, ended: AbortSignal): AbortSignal {
  const grace = new AbortController();
  whenAborted(signal, () => {
    clock.deadline(GRACE_MS, ended).then(
      () => grace.abort(new Error(`shutdown took longer than ${GRACE_MS / 1_000} s`)),
      () => undefined,
    );
  });
  return grace.signal;
}

function metricsRoutes({ registry, detailed }: OperatorMetrics): HttpRoutes {
  const handlerFor = (metrics: OperatorMetrics['registry']) => async () => ({
    status: 200,
    contentType: metrics.contentType,
    body: await metrics.metrics(),
  });
  return { '/metrics': handlerFor(registry), '/metrics/detailed': handlerFor(detailed) };
}

/** Returns a logger that writes JSON lines unbuffered, so that no line is lost at exit. */
function createJsonLogger(level: string, sink: TextSink) {
  return pino(
    {
      level,
      base: null,
      timestamp: pino.stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
    },
    { write: (line: string) => sink.write(line) },
  );
}

import { accessRoutes } from './access/access.ts';
import { userRoutes } from './access/users.ts';
import { clusterRoutes } from './cluster/cluster.ts';
import { metricRoutes } from './cluster/metrics.ts';
import { optionRoutes } from './cluster/options.ts';
import { poolRoutes } from './cluster/pools.ts';
import { replicationRoutes } from './cluster/replication.ts';
import { resourceRoutes } from './cluster/resources.ts';
import type { Route } from './common/route.ts';
import { guestConfigRoutes } from './guests/guest-config.ts';
import { guestRoutes } from './guests/guests.ts';
import { migrateRoutes } from './guests/migrate.ts';
import { preconditionRoutes } from './guests/preconditions.ts';
import { haResourceRoutes } from './ha/ha-resources.ts';
import { haRuleRoutes } from './ha/ha-rules.ts';
import { haStatusRoutes } from './ha/ha-status.ts';
import { monitoringRoutes } from './nodes/monitoring.ts';
import { networkRoutes } from './nodes/networks.ts';
import { nodeRoutes } from './nodes/nodes.ts';
import { packageRoutes } from './nodes/packages.ts';
import { powerRoutes } from './nodes/power.ts';
import { rrdRoutes } from './nodes/rrddata.ts';
import { taskRoutes } from './nodes/tasks.ts';
import { backupRoutes } from './storage/backup.ts';
import { cephRoutes } from './storage/ceph.ts';
import { storageRoutes } from './storage/storages.ts';

/** All simulated endpoints. Every other path returns 501. */
export const routes: readonly Route[] = [
  ...accessRoutes,
  ...userRoutes,
  ...clusterRoutes,
  ...resourceRoutes,
  ...optionRoutes,
  ...backupRoutes,
  ...metricRoutes,
  ...monitoringRoutes,
  ...replicationRoutes,
  ...haStatusRoutes,
  ...haResourceRoutes,
  ...haRuleRoutes,
  ...nodeRoutes,
  ...packageRoutes,
  ...cephRoutes,
  ...networkRoutes,
  ...guestRoutes,
  ...guestConfigRoutes,
  ...rrdRoutes,
  ...preconditionRoutes,
  ...migrateRoutes,
  ...powerRoutes,
  ...taskRoutes,
  ...poolRoutes,
  ...storageRoutes,
];

import { accessRoutes } from './access.ts';
import { backupRoutes } from './backup.ts';
import { cephRoutes } from './ceph.ts';
import { clusterRoutes } from './cluster.ts';
import { guestConfigRoutes } from './guest-config.ts';
import { guestRoutes } from './guests.ts';
import { haResourceRoutes } from './ha-resources.ts';
import { haRuleRoutes } from './ha-rules.ts';
import { haStatusRoutes } from './ha-status.ts';
import { metricRoutes } from './metrics.ts';
import { migrateRoutes } from './migrate.ts';
import { monitoringRoutes } from './monitoring.ts';
import { networkRoutes } from './networks.ts';
import { nodeRoutes } from './nodes.ts';
import { optionRoutes } from './options.ts';
import { packageRoutes } from './packages.ts';
import { poolRoutes } from './pools.ts';
import { powerRoutes } from './power.ts';
import { preconditionRoutes } from './preconditions.ts';
import { resourceRoutes } from './resources.ts';
import type { Route } from './route.ts';
import { rrdRoutes } from './rrddata.ts';
import { storageRoutes } from './storages.ts';
import { taskRoutes } from './tasks.ts';
import { userRoutes } from './users.ts';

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

import { type Call, get, type Route } from '../common/route.ts';

function subscription(call: Call) {
  return {
    status: 'notfound',
    message: 'There is no subscription key',
    serverid: '0'.repeat(32),
    url: 'https://www.proxmox.com/en/proxmox-virtual-environment/pricing',
    checktime: call.hasPrivilege(`/nodes/${call.node.name}`, 'Sys.Modify') ? 0 : undefined,
  };
}

/** Endpoints that monitoring tools read and a balancer does not need. */
export const monitoringRoutes: readonly Route[] = [get('/nodes/{node}/subscription', subscription)];

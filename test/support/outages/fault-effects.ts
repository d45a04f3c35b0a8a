import type { FaultEffect } from '../../../simulator/http/faults.ts';

/** A node's response while it cannot read the API tokens. */
export const UNAUTHORIZED_RESPONSE: FaultEffect = {
  kind: 'answer',
  status: 401,
  reason: 'authentication failure',
  body: undefined,
};

/** A proxy's response when it cannot reach Proxmox VE. */
export const BAD_GATEWAY: FaultEffect = {
  kind: 'answer',
  status: 502,
  reason: 'Bad Gateway',
  contentType: 'text/html',
  body: '<html>Bad Gateway</html>',
};

import { randomBytes } from 'node:crypto';
import type { Feature } from './account-plan.ts';
import type { InitOptions } from './init-options.ts';

/** Returns the features whose privileges every token must have. */
export function featuresOf({ maintenance }: InitOptions): readonly Feature[] {
  return maintenance ? ['balance', 'maintenance'] : ['balance'];
}

/** A token of `init` can also see VNets and start guests, which only some clusters need. A supplied one need not. */
function grantedFeatures(options: InitOptions): readonly Feature[] {
  return [...featuresOf(options), 'sdn', ...(options.maintenance ? (['shutdown'] as const) : [])];
}

/** Returns what the options ask of the Proxmox account, with a random name for a new token. */
export function accountRequest(options: InitOptions) {
  const { account, tokenDays, replacesToken } = options;
  const tokenName = `init-${randomBytes(4).toString('hex')}`;
  return { account, features: grantedFeatures(options), tokenName, tokenDays, replacesToken };
}

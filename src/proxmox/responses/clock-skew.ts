/** How far apart the clocks of a cluster's nodes may be. A task is dated by its node, and a response by the endpoint. */
export const MAX_NODE_CLOCK_SKEW_MS = 120_000;

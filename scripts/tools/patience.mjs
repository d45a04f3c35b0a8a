/**
 * How long conda and Go get for the network's first answer, in milliseconds. Left alone, they wait for minutes or for
 * ever on a network that drops their requests. A command that fails without its tools also waits for a slow mirror.
 */
export const ANSWER_MS = { optional: 15_000, required: 300_000 };

import { readFileSync } from 'node:fs';

export interface ImageSettings {
  readonly nodeFlags: readonly string[];
  readonly environment: NodeJS.ProcessEnv;
}

/** Returns the flags and the environment variables with which a Dockerfile's image runs Node. */
export function imageSettings(
  dockerfile: string | URL = new URL('../../Dockerfile', import.meta.url),
): ImageSettings {
  const text = readFileSync(dockerfile, 'utf8');
  const [, ...nodeFlags] = /#!\/usr\/local\/bin\/node (--[^|]+)\|/.exec(text) ?? [];
  const variables = (/^ENV (.+)$/m.exec(text)?.[1] ?? '').split(' ');
  return { nodeFlags, environment: Object.fromEntries(variables.map((each) => each.split('='))) };
}

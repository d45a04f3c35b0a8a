import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Environment } from '../../lib/environment.ts';

const OPENERS: Readonly<Partial<Record<NodeJS.Platform, readonly [string, ...string[]]>>> = {
  darwin: ['open'],
  win32: ['rundll32', 'url.dll,FileProtocolHandler'],
};
const LINUX_OPENER = ['xdg-open'] as const;

export interface OpenedBrowser {
  /** Whether the desktop's URL opener could be started. */
  readonly isOpen: boolean;
  /** Removes the temporary redirect file, which contains the web UI's secret URL. */
  cleanUp(): void;
}

/** Whether this machine appears to have a graphical session. */
export function hasDisplay(env: Environment): boolean {
  return process.platform !== 'linux' || Boolean(env.DISPLAY || env.WAYLAND_DISPLAY);
}

/**
 * Opens the web UI in the user's browser. The address contains a secret, and every local user can read
 * process arguments. The browser is therefore given a private file that redirects to the address.
 */
export async function openBrowser(address: string, env: Environment): Promise<OpenedBrowser> {
  const folder = createPrivateDirectory(env.HOME);
  const file = join(folder, 'open.html');
  const page = `<!doctype html><meta charset="utf-8"><meta name="referrer" content="no-referrer"><meta http-equiv="refresh" content="0;url=${address}"><a href="${address}">Open the web UI</a>\n`;
  writeFileSync(file, page, { mode: 0o600 });
  const [program, ...args] = OPENERS[process.platform] ?? LINUX_OPENER;
  const child = spawn(program, [...args, pathToFileURL(file).href], { env, stdio: 'ignore', detached: true });
  child.unref();
  const isOpen = await once(child, 'spawn').then(
    () => true,
    () => false,
  );
  return { isOpen, cleanUp: () => rmSync(folder, { recursive: true, force: true }) };
}

/**
 * Creates a directory that only the user and their browser can read. A browser that is installed as a Snap
 * package has a private /tmp and cannot read hidden directories. If ~/snap exists, a non-hidden directory is
 * therefore created in the home directory.
 */
function createPrivateDirectory(home: string | undefined): string {
  const prefix = 'cslb-ui-';
  try {
    if (home && existsSync(join(home, 'snap'))) return mkdtempSync(join(home, prefix));
  } catch {
    // The home directory is not writable. Browsers that are not snaps can still use the temporary directory.
  }
  return mkdtempSync(join(tmpdir(), prefix));
}

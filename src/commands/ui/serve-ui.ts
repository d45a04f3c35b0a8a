import { once } from 'node:events';
import { usageError } from '../../lib/errors.ts';
import type { CommandIo } from '../command.ts';
import type { OptionValues } from '../option-table.ts';
import { fitTerminal } from '../terminal/fit-terminal.ts';
import { pageAssets } from './assets.ts';
import type { UiFeed } from './feed.ts';
import { hasDisplay, openBrowser } from './open-browser.ts';
import { startUiServer } from './server.ts';

/** The options shared by the commands that serve the web UI. */
export const UI_OPTIONS = {
  'no-browser': { help: 'print the address instead of opening a browser' },
  port: { value: 'PORT', help: 'the port on 127.0.0.1; default: any free one' },
} as const;

export interface UiOptionValues {
  readonly 'no-browser'?: boolean | undefined;
  readonly port: number;
}

/**
 * Parses `--port`. The default, 0, picks a free port.
 * @throws OperatorError `Usage`
 */
export function portOf({ port = '0' }: OptionValues<typeof UI_OPTIONS>): number {
  if (/^\d{1,5}$/.test(port) && Number(port) < 65_536) return Number(port);
  throw usageError(`--port '${port}': must be a number from 1 to 65535.`);
}

/** Serves the web UI until Ctrl-C. */
export async function serveUi(feed: UiFeed, values: UiOptionValues, io: CommandIo): Promise<void> {
  const signal = io.stopSignal();
  const server = await startUiServer(await pageAssets(), feed, values.port);
  const wantsBrowser = !values['no-browser'] && hasDisplay(io.env);
  const browser = wantsBrowser ? await openBrowser(server.address, io.env) : undefined;
  try {
    const intro = browser?.isOpen
      ? 'The web UI opens in your browser. If it does not, open'
      : 'Open this in a browser:';
    io.stdout.write(
      `${fitTerminal(io, 'stdout', `${intro} ${server.address}`)}\nKeep the address private. ${io.stopHint ?? 'Press Ctrl-C to stop.'}\n`,
    );
    void server.opened.then(() => browser?.cleanUp());
    if (!signal.aborted) await once(signal, 'abort');
  } finally {
    browser?.cleanUp();
    await server.close();
  }
}

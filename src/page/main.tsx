import { render } from 'preact';
import type { SavedPage } from '../presentation/page-data.ts';
import { App } from './app.tsx';
import { liveSource, savedSource } from './source.ts';

const KEY = 'secret';

/**
 * Returns the session secret. It arrives in the URL fragment, which browsers never send, and is moved to
 * session storage so that it survives a reload but stays out of the address bar and the history.
 */
function takeSecret(): string {
  const given = /^#secret=([\w-]+)$/.exec(location.hash)?.[1];
  if (given === undefined) return sessionStorage.getItem(KEY) ?? '';
  sessionStorage.setItem(KEY, given);
  history.replaceState(null, '', location.pathname);
  return given;
}

const saved = document.getElementById('saved')?.textContent;
const source = saved ? savedSource(JSON.parse(saved) as SavedPage) : liveSource(takeSecret());
const root = document.getElementById('page');
if (root) render(<App source={source} />, root);

import { render } from 'preact';
import type { SavedPage } from '../presentation/ui-data.ts';
import { App } from './app.tsx';
import { trackSecret } from './data/secret.ts';
import { liveSource, savedSource } from './data/source.ts';

const saved = document.getElementById('saved')?.textContent;
const source = saved ? savedSource(JSON.parse(saved) as SavedPage) : liveSource(trackSecret());
const root = document.getElementById('page');
if (root) render(<App source={source} />, root);

import type { Indicator } from '../../presentation/cluster-view.ts';

/** The icon of each indicator. The shapes differ, so that the icons do not rely on colour. */
const ICONS: Readonly<Record<Indicator, Readonly<Record<'path' | 'colour' | 'label', string>>>> = {
  Good: {
    path: 'M8 1a7 7 0 1 0 0 14A7 7 0 0 0 8 1Zm3.6 5.3-4.2 4.6a.8.8 0 0 1-1.2 0L4.4 9l1.1-1.1 1.3 1.3 3.7-4Z',
    colour: 'var(--after)',
    label: 'balanced',
  },
  Working: {
    path: 'M8 1a7 7 0 1 0 0 14A7 7 0 0 0 8 1Zm0 1.8v10.4A5.2 5.2 0 0 1 8 2.8Z',
    colour: 'var(--now)',
    label: 'at work',
  },
  Paused: {
    path: 'M8 1a7 7 0 1 0 0 14A7 7 0 0 0 8 1ZM5.6 5h1.6v6H5.6Zm3.2 0h1.6v6H8.8Z',
    colour: 'var(--soft)',
    label: 'paused',
  },
  Asking: {
    path: 'M3 1h10a2 2 0 0 1 2 2v7a2 2 0 0 1-2 2H8l-4 3.4V12H3a2 2 0 0 1-2-2V3a2 2 0 0 1 2-2Zm4.2 7.8v1.5h1.6V8.800Zm0-5.600v4.400h1.600V3.200Z',
    colour: 'var(--out)',
    label: 'waits for you',
  },
  Warning: {
    path: 'M8 .3 15.700 8 8 15.700.3 8Zm-.8 4v4.600h1.600V4.300Zm0 5.700v1.600h1.600V10Z',
    colour: 'var(--out)',
    label: 'warning',
  },
  Wrong: {
    path: 'M8 .8 15.600 14.400H.4Zm-.8 4.900v4.300h1.600V5.700Zm0 5.300v1.500h1.600V11Z',
    colour: 'var(--bad)',
    label: 'needs you',
  },
  Unknown: {
    path: 'M8 1a7 7 0 1 0 0 14A7 7 0 0 0 8 1Zm0 1.800a5.200 5.200 0 1 1 0 10.400A5.200 5.200 0 0 1 8 2.800Z',
    colour: 'var(--soft)',
    label: 'not known',
  },
};

export function StatusIcon({ indicator }: { readonly indicator: Indicator }) {
  const { path, colour, label } = ICONS[indicator];
  return (
    <svg class="sign" fill={colour} viewBox="0 0 16 16" width="16" height="16" role="img" aria-label={label}>
      <path d={path} fill-rule="evenodd" />
    </svg>
  );
}

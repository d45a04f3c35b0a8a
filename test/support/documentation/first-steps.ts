import { blocksBelow, blocksOf } from './documented-blocks.ts';

/** The documented commands with which a new user installs the operator and connects a cluster. */

export const PAGE = 'docs/getting-started.md';

const unfolded = (block: string) => block.replaceAll(/\\\n */g, '');
const [nameBuild, prepare, build] = ['The operator from a clone', 'Through a registry'].flatMap((heading) =>
  blocksBelow('docs/guides/install.md', heading).map(unfolded),
);

export const PREPARE = prepare;
export const INSTALL = `${nameBuild}${build}`;
export const [INIT = ''] = blocksBelow(PAGE, '2. Connect the cluster');
export const [SHOWN_CHANGES] = blocksOf(PAGE, 'text');

import { type LiveLab, liveLabs } from '../commands/live-lab.ts';
import { type NodeEnvironment, nodeEnvironment, withNodeShells } from './simulated-nodes.ts';

/** The simulated cluster of the present test, and the shell of one of its nodes. */
export interface NodeLab {
  readonly lab: LiveLab;
  readonly node: NodeEnvironment;
  /** A directory for the test's files. */
  readonly folder: string;
}

export function nodeLab(name: string): NodeLab {
  let lab: LiveLab;
  let node: NodeEnvironment;
  // Registered first: what runs on the node must end before the folder of the labs is removed.
  afterEach(() => node.stop());
  const labs = liveLabs();
  beforeEach(async () => {
    lab = await labs.start(withNodeShells());
    node = await nodeEnvironment(lab.simulator, labs.folder, name);
  });
  return {
    get lab() {
      return lab;
    },
    get node() {
      return node;
    },
    get folder() {
      return labs.folder;
    },
  };
}

import { HELM_ALONE } from '../tools/chart-tools.mjs';
import { CONTROL_PLANE } from '../tools/control-plane.mjs';

/** What the demo starts and calls. The bootstrap downloads it while it installs the packages. */
export const DEMO_TOOLS = [CONTROL_PLANE, HELM_ALONE];

import { CHART_TOOLS } from '../tools/chart-tools.mjs';
import { CONTROL_PLANE } from '../tools/control-plane.mjs';

/** The tools that the demo needs. The bootstrap downloads them while it installs the packages. */
export const DEMO_TOOLS = [CONTROL_PLANE, CHART_TOOLS];

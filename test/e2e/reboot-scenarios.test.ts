// @extended: It is slow.

import { testScenarios } from '../support/scenarios/scenario-tests.ts';

testScenarios('scenarios of reboots', (name) => name.startsWith('reboot'));

import { testScenarios } from '../support/scenarios/scenario-tests.ts';

// The reboot scenarios have their own file, so that both sets run in parallel.
testScenarios('scenarios', (name) => !name.startsWith('reboot'));

#!/usr/bin/env node
// The built program's entry point. It loads the other files only on a supported Node version.
import { missingNode } from './node-version.mjs';

const problem = missingNode();
if (problem === undefined) {
  void import('../../src/main.ts');
} else {
  console.error(problem);
  process.exitCode = 1;
}

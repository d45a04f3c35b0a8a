#!/usr/bin/env node
// The program acts on the name of the file that was started. This file keeps that name where a package
// manager installs a wrapper script instead of a link, as pnpm does, and npm on Windows.
void import(new URL('../dist/cslb.mjs', import.meta.url).href);

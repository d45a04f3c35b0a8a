// This file must also load on Node versions that the program does not support.

/**
 * Returns an error message if the built program does not support a Node version. The supported versions are
 * those of `engines` in package.json.
 *
 * @returns {string | undefined}
 */
export function missingNode(version = process.versions.node) {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  if (major >= 23 || ((major === 20 || major === 22) && minor >= 19)) return undefined;
  return `cslb needs Node 20.19, 22.19, 24 or newer, and this is Node ${version}: install it from https://nodejs.org.`;
}

/** Whether this Node runs the TypeScript sources directly, without the build's polyfills. */
export function runsSources() {
  return Boolean(process.features.typescript) && typeof process.threadCpuUsage === 'function';
}

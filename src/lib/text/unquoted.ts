/**
 * Removes surrounding quotes. Unlike a shell, `docker run --env-file` and `kubectl create secret
 * --from-env-file` keep the quotes as part of the value.
 */
export function unquoted(text: string): string {
  const [, single, double] = /^(?:'(.*)'|"(.*)")$/s.exec(text) ?? [];
  return single ?? double ?? text;
}

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';

export interface GeneratedFile {
  /** The path relative to the repository root. */
  readonly path: string;
  readonly text: string;
}

/** Returns the paths of files that are missing or out of date on disk. */
export function staleFiles(root: URL, files: readonly GeneratedFile[]): readonly string[] {
  return files
    .filter(({ path, text }) => readIfPresent(new URL(path, root)) !== text)
    .map(({ path }) => path);
}

export function writeFiles(root: URL, files: readonly GeneratedFile[]): void {
  for (const { path, text } of files) {
    const url = new URL(path, root);
    mkdirSync(new URL('./', url), { recursive: true });
    writeFileSync(url, text);
  }
}

function readIfPresent(url: URL): string | undefined {
  try {
    return readFileSync(url, 'utf8');
  } catch {
    return undefined;
  }
}

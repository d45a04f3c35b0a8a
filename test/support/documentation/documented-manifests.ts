import { globSync, readFileSync } from 'node:fs';
import { parseAllDocuments } from 'yaml';
import { isRecord } from '../../../src/lib/fields.ts';
import { merged } from '../kubernetes/fake-api-client.ts';

/** A file in examples/, or a fenced YAML block in a page: what a reader would copy and apply. */
export interface DocumentedManifest {
  /** `docs/guides/policy.md` */
  readonly page: string;
  /** `docs/guides/policy.md, line 12` */
  readonly place: string;
  /** The YAML documents. A fragment that starts at `spec:` is merged into the page's first policy. */
  readonly objects: readonly unknown[];
  /** The documents as the page has them. */
  readonly shown: readonly unknown[];
}

const ROOT = new URL('../../../', import.meta.url);
const PAGES = globSync(['README.md', 'docs/**/*.md', 'helm/*/README.md', 'examples/**/*.yaml'], {
  cwd: ROOT,
}).toSorted();

/** All documented manifests. YAML blocks without Kubernetes objects are skipped. */
export const DOCUMENTED_MANIFESTS: readonly DocumentedManifest[] = PAGES.flatMap(manifestsOf).filter(
  ({ objects }) => objects.some((object) => isRecord(object) && 'apiVersion' in object),
);

/** Whether a document of a page has only the fields to change. */
function isChange(document: unknown): document is Readonly<Record<string, unknown>> {
  return isRecord(document) && 'spec' in document && !('apiVersion' in document);
}

function manifestsOf(page: string): readonly DocumentedManifest[] {
  const text = readFileSync(new URL(page, ROOT), 'utf8');
  const pattern = page.endsWith('.yaml') ? /(.+)/gs : /^```yaml\n(.*?)^```$/gms;
  const blocks = [...text.matchAll(pattern)].map(({ index, 1: block = '' }) => ({
    place: `${page}, line ${text.slice(0, index).split('\n').length}`,
    shown: parseAllDocuments(block).map((document) => {
      if (document.errors.length > 0) throw new Error(`${page}: ${document.errors.join(', ')}`);
      return document.toJS();
    }),
  }));
  const whole = blocks
    .flatMap(({ shown }) => shown)
    .find((each) => isRecord(each) && each.kind === 'BalancePolicy');
  return blocks.map(({ place, shown }) => {
    if (whole === undefined && shown.some(isChange))
      throw new Error(`${place}: the page has no whole policy to change.`);
    const objects = shown.map((each) => (isChange(each) ? merged(whole, each) : each));
    return { page, place, objects, shown };
  });
}

/**
 * Manifests on which offline validation and the API server must agree: `test/unit/api` checks them offline,
 * `test/e2e/crds.test.ts` by `kubectl apply`.
 */
export interface ManifestCase {
  readonly title: string;
  /** YAML, one document. */
  readonly manifest: string;
  /** The field and message that offline validation reports, or undefined if the manifest is valid. */
  readonly refusedWith?: string;
  /** kubectl's message, if it differs from `refusedWith`. */
  readonly kubectlSays?: string;
}

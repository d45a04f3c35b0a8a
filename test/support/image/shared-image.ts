import { requireRootTag } from '../../../scripts/test/root-tests.ts';
import { explainSkip } from '../../../scripts/test/skip-reasons.ts';
import { type BuiltImage, buildImage } from './built-image.ts';
import { missingForImage } from './requirements.ts';

let shared: Promise<BuiltImage> | undefined;

/**
 * Returns this mocha run's shared image, and builds it on first use. Skips the caller's tests with a reason
 * if a prerequisite is missing.
 */
export function sharedImage(context: Mocha.Context): Promise<BuiltImage> {
  requireRootTag(context);
  const missing = missingForImage();
  if (missing !== undefined) {
    explainSkip(missing);
    context.skip();
  }
  shared ??= buildImage();
  return shared;
}

export async function removeSharedImage(): Promise<void> {
  const built = shared;
  shared = undefined;
  // If the build failed, there is nothing to remove, and the tests have already reported the error.
  const image = await built?.catch(() => undefined);
  await image?.remove();
}

import project from '../../package.json' with { type: 'json' };

/**
 * Returns the web address of a page of the manual, for a help text or a message. A path alone would lead nowhere,
 * because neither the packages nor the image contain the manual.
 */
export function manualUrl(page: `docs/${string}`): string {
  return `${project.repository}/blob/main/${page}`;
}

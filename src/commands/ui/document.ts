import { createHash } from 'node:crypto';
import type { SavedPage } from '../../presentation/ui-data.ts';
import type { UiAssets } from './assets.ts';

const ICON = `data:image/svg+xml,${encodeURIComponent(
  '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16"><circle cx="4" cy="8" r="3" fill="#2f6fde"/><circle cx="12" cy="8" r="3" fill="#157a51"/></svg>',
)}`;

const HEAD = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>Proxmox VE clusters</title>
<link rel="icon" href="${ICON}">
`;

/** The HTML shell. It is served without authentication, so it contains no data. */
export const LIVE_DOCUMENT = `${HEAD}<link rel="stylesheet" href="/page.css">
<div id="page"></div>
<script src="/page.js"></script>
</html>
`;

/** Returns a Content Security Policy that allows only the given script and style. */
function contentPolicy(script: string, style: string): string {
  return `default-src 'none'; script-src ${script}; style-src ${style}; img-src data:; base-uri 'none'; form-action 'none'`;
}

/**
 * The Content Security Policy for the live web UI. It allows requests to the UI's own server, and forbids
 * embedding the UI in a frame.
 */
export const LIVE_CSP = `${contentPolicy("'self'", "'self'")}; connect-src 'self'; frame-ancestors 'none'`;

/** Returns the web UI as one self-contained HTML file. Guest names are embedded as JSON, never as markup. */
export function savedDocument({ script, style }: UiAssets, page: SavedPage): string {
  // Escaping `<` keeps a name from closing the script element.
  const data = JSON.stringify(page).replaceAll('<', '\\u003c');
  const code = script.replaceAll('</script', '<\\/script');
  const policy = contentPolicy(digestOf(code), digestOf(style));
  return `${HEAD.replace('<title>', `<meta http-equiv="Content-Security-Policy" content="${policy}">\n<title>`)}<style>${style}</style>
<div id="page"></div>
<script type="application/json" id="saved">${data}</script>
<script>${code}</script>
</html>
`;
}

function digestOf(text: string): string {
  return `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
}

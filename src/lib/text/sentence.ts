/** Returns the text with a capital first letter. */
export function capitalize(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** Lets a sentence follow a colon. Only a common word loses its capital, because any other may be a name. */
export function uncapitalize(text: string): string {
  return text.replace(/^(?:If|The|Only|An?|You)\b/, (word) => word.toLowerCase());
}

/** Adds a final period if the text lacks one. Proxmox's error messages often have none. */
export function asSentence(text: string): string {
  return /[.!?\u2026]$/.test(text) ? text : `${text}.`;
}

/** Removes the final period of an error's text, so that another sentence can quote it. */
export function asPhrase(text: string): string {
  return text.endsWith('.') ? text.slice(0, -1) : text;
}

/** Renders a message, with text in backquotes as code. Any message may have some. */
export function QuotedCode({ text }: { readonly text: string }) {
  return (
    <>
      {text
        .split(/`([^`]+)`/)
        .map((part, index) => (index % 2 === 0 ? part : <code key={`${index}`}>{part}</code>))}
    </>
  );
}

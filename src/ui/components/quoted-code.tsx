import { LocalTimes } from './times.tsx';

/** Renders a message, with text in backquotes as code and timestamps in local time. Any message may have both. */
export function QuotedCode({ text }: { readonly text: string }) {
  return (
    <>
      {text
        .split(/`([^`]+)`/)
        .map((part, index) =>
          index % 2 === 0 ? (
            <LocalTimes key={`${index}`} text={part} />
          ) : (
            <code key={`${index}`}>{part}</code>
          ),
        )}
    </>
  );
}

interface MessageProps {
  readonly as?: 'p' | 'li' | 'dt' | 'dd' | 'strong';
  readonly class?: string;
  readonly text: string;
}

/** An element that holds only a message. It is a paragraph by default. */
export function Message({ as: Element = 'p', text, ...attributes }: MessageProps) {
  return (
    <Element {...attributes}>
      <QuotedCode text={text} />
    </Element>
  );
}

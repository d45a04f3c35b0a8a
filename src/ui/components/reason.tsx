import { splitReason } from '../../presentation/migration-reason.ts';

/** Shows a migration's reason as one sentence. A click reveals the numbers behind it. */
export function Reason({ text }: { readonly text: string }) {
  const { summary, details } = splitReason(text);
  if (details.length === 0) return <p>{summary}</p>;
  return (
    <details class="reason">
      <summary>
        {summary} <u>Numbers</u>
      </summary>
      {details.map((line) => (
        <p key={line}>{line}</p>
      ))}
    </details>
  );
}

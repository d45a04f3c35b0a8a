import type { StrategyAdviceView } from '../../presentation/strategy-advice.ts';
import { QuotedCode } from './quoted-code.tsx';

/** Says what the strategy Optimize would do better, and how to switch to it. */
export function StrategyAdvice({ message, instruction, change }: StrategyAdviceView) {
  return (
    <p class="why">
      <QuotedCode text={`${message} ${instruction}`} />
      <br />
      <code>{change}</code>
    </p>
  );
}

import { expect } from 'chai';
import { outcomeOfError } from '../../../src/api/error-outcomes.ts';
import { REASONS } from '../../../src/api/reasons.ts';
import { ERROR_CATALOGUE, type ErrorCode, OperatorError } from '../../../src/lib/errors.ts';

const ERROR_CODES = Object.keys(ERROR_CATALOGUE) as readonly ErrorCode[];

describe('what a controller does with an error', () => {
  for (const code of ERROR_CODES) {
    it(`of the code ${code} fits what the catalogue says of it, and has a documented reason`, () => {
      const error = new OperatorError(code, 'any');
      const { action } = error;
      const outcome = outcomeOfError(error);
      expect(outcome.stalled).to.equal(action === 'Stall' || action === 'User');
      expect(REASONS).to.have.property(outcome.reason);
      // Every error that stalls must emit an Event.
      if (outcome.stalled) expect(outcome.event).to.equal(true);
    });
  }

  it('that is unexpected is to retry, and to log it as an error', () => {
    expect(outcomeOfError(new TypeError('x is not a function'))).to.deep.equal({
      reason: 'ProgressingWithRetry',
      stalled: false,
      event: false,
      level: 'error',
      message:
        "The operator has hit a bug. Please report it, with the stack trace from the operator's log. The error is: x is not a function",
      isBug: true,
    });
    expect(outcomeOfError('thrown text').message).to.match(/The error is: thrown text$/);
  });
});

// Generated from crds/ by `npm run generate`. Do not edit.

/**
 * A condition.
 */
export interface Condition {
  /**
   * The condition type.
   */
  readonly type: string;
  /**
   * Whether the condition holds.
   */
  readonly status: 'True' | 'False' | 'Unknown';
  /**
   * The generation that the condition describes.
   */
  readonly observedGeneration?: number;
  /**
   * When `status` last changed.
   */
  readonly lastTransitionTime: string;
  /**
   * A machine-readable reason.
   */
  readonly reason: string;
  /**
   * A human-readable explanation.
   */
  readonly message: string;
}

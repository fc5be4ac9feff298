import { DecodeError } from "../../lib/errors.ts";

/** A filter expression has a syntax error or does not match the filtered type. */
export class FilterError extends DecodeError {
  /** The reason without the standard prefix. */
  readonly why: string;
  constructor(reason: string, options?: ErrorOptions) {
    super(`Failed to create boolean expression evaluator: ${reason}`, options);
    this.why = reason;
  }
}

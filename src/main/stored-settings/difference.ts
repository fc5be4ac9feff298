import type { LoadedConfig } from "../../config/load.ts";
import type { LogFields } from "../../lib/log.ts";

export type Configured = Pick<LoadedConfig, "config" | "tokens" | "explicitKeys">;

/** A configured value that differs from the stored one. */
export interface Difference {
  /** Tells a new difference from one that was logged. May be secret. */
  readonly configured: unknown;
  /** Fields of the warning. They name parts, and hold no values. */
  readonly fields?: LogFields;
}

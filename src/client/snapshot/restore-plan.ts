/** The plan of a partial restore: computed from reads alone, shown to the user, then applied. */
import type { HttpClient } from "../http/http-client.ts";

export interface RestoreStep {
  readonly kind: string;
  readonly key: string;
  /** `keep` is an item that the snapshot lacks; `skip` one that differs and is left alone. */
  readonly action: "create" | "update" | "delete" | "keep" | "skip";
  /** The changed fields, or the reason for a skip. Never a value. */
  readonly note: string;
}

export function isChange({ action }: RestoreStep): boolean {
  return action !== "keep" && action !== "skip";
}

export interface StepOutcome {
  readonly step: RestoreStep;
  /** The agent's reason; `undefined` if the step was applied. */
  readonly refusal: string | undefined;
}

export interface RestorePlan {
  readonly steps: readonly RestoreStep[];
  /** True if something that should be restored or pruned cannot be. Skips by design, as of locks, do not count. */
  readonly isIncomplete: boolean;
  /** Says why the steps may be incomplete. */
  readonly warning?: string;
  /**
   * Applies the changes, and yields their outcomes request by request. Ending the iteration cancels the rest. Rejects
   * if a request has no definite answer; its steps may have been applied.
   */
  apply(): AsyncGenerator<readonly StepOutcome[]>;
}

export interface RestoreOptions {
  readonly client: HttpClient;
  /** Deletes the selected items that the snapshot lacks. */
  readonly prune: boolean;
  wallMs(): number;
}

export const modifiedText = "it was modified after the plan was made";

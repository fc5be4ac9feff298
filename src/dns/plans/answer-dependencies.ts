/** Records the catalog reads that a retained answer depends on. */
import { RecordedReads } from "../../wire/rpc/retained.ts";
import type { CheckServiceNode } from "../../wire/structs/catalog.ts";
import type { RecordContext } from "../answers/records.ts";

/** Instances from which each response picks at random. */
export interface Choice {
  readonly nodes: readonly CheckServiceNode[];
  readonly context: RecordContext;
}

export class AnswerDependencies extends RecordedReads {
  /** Set if responses are randomized. */
  choice: Choice | undefined;

  /** Marks the answer as not retainable: it has an unrecorded dependency. */
  invalidate(): void {
    this[Symbol.dispose]();
  }
}

import type { World } from "./world.ts";

export interface Scenario {
  /** A request below `/v1/`, or the name of a routine. A remark may follow after a comma. */
  readonly name: string;
  /** Not measured. */
  readonly prepare?: (world: World) => Promise<unknown>;
  /** Defaults to sending the request of `name`. */
  readonly run?: (world: World) => Promise<unknown>;
  /** Throws if the result of `run` is wrong. Not measured. */
  readonly verify?: () => void;
  /** Replaces the value of its group. */
  readonly batchSteps?: number;
}

/** The synchronous first turn of a computation and one slice, each rounded up to a whole batch of rows. */
export const sliceSteps = 1_700;

export interface Group {
  /** The smaller number of rows. */
  readonly size: number;
  /** Steps of a turn that fixed batches explain. Below the larger size, so that a step per row exceeds it. */
  readonly batchSteps?: number;
  /** Encoded and decoded bytes count as steps too. */
  readonly countsBytes?: true;
  readonly scenarios: readonly Scenario[];
}

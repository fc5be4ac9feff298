/** Fuzz targets: code that takes external bytes and must accept or reject them without crashing. */
import { ProconsulError } from "../../src/lib/errors.ts";
import { HilError } from "../../src/domain/hil/parse.ts";

/** Selects the mutation strategy. `course` inputs are read as scenario decisions. */
export type InputForm = "bytes" | "msgpack" | "text" | "course";

/** An opened target, which may keep state between inputs. */
export interface FuzzTarget {
  /** Valid inputs to mutate. */
  readonly seeds: readonly Uint8Array[];
  /** Runs one input. Throws only for a bug: expected rejections are caught. */
  run(input: Uint8Array): void;
}

/** Definition of a target. */
export interface FuzzTargetPlan {
  /** Unique name, as used by `--only`. */
  readonly name: string;
  readonly form: InputForm;
  /** Dictionary for mutations. */
  readonly words?: readonly string[];
  open(): FuzzTarget;
}

/** Expected rejections. Any other exception is a crash. */
function isRefusal(error: unknown): boolean {
  return error instanceof ProconsulError || error instanceof HilError;
}

/** Runs `act`. Returns `undefined` on an expected rejection and rethrows anything else. */
export function refusable<T>(act: () => T): T | undefined {
  try {
    return act();
  } catch (error) {
    if (!isRefusal(error)) throw error;
    return undefined;
  }
}

/** Defines a stateless target. */
export function pure(
  plan: Omit<FuzzTargetPlan, "open"> & { readonly seeds: () => readonly Uint8Array[] },
  run: (input: Uint8Array) => void,
): FuzzTargetPlan {
  const { seeds, ...rest } = plan;
  return { ...rest, open: () => ({ seeds: seeds(), run: (input) => refuseOrRun(input, run) }) };
}

function refuseOrRun(input: Uint8Array, run: (input: Uint8Array) => void): void {
  refusable(() => run(input));
}

/** Defines a stateless target that takes UTF-8 text. */
export function pureText(
  plan: { readonly name: string; readonly words: readonly string[]; readonly seeds: readonly string[] },
  run: (input: string) => void,
): FuzzTargetPlan {
  const { name, words, seeds } = plan;
  return pure({ name, words, form: "text", seeds: () => seeds.map(utf8) }, (input) =>
    run(new TextDecoder().decode(input)),
  );
}

export function utf8(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

/** Helpers for reporting config entry validation errors. */
import { renderMultiError } from "../../../../lib/go/multi-error.ts";
import { quoteGo } from "../../../../lib/go/quote.ts";

/** Validation errors in Consul's order, evaluated lazily. */
export type Problems = Iterable<string>;

const listedMax = 100;
const pairsMax = 64;
const keyLengthMax = 128;
const valueLengthMax = 512;

export const descriptionLengthMax = valueLengthMax;

export function* metaProblems(meta: Readonly<Record<string, string>> | null): Problems {
  const pairs = Object.entries(meta ?? {});
  if (pairs.length > pairsMax) yield `Meta exceeds maximum element count ${pairsMax}`;
  for (const [key, value] of pairs) {
    if (Buffer.byteLength(key) > keyLengthMax) {
      yield `Meta key ${quoteGo(key)} exceeds maximum length ${keyLengthMax}`;
    }
    if (Buffer.byteLength(value) > valueLengthMax) {
      yield `Meta value for key ${quoteGo(key)} exceeds maximum length ${valueLengthMax}`;
    }
  }
}

/** Combines the first errors into one Go multierror, if there are any. */
export function* asMultiError(problems: Problems): Problems {
  const all: string[] = [];
  for (const problem of problems) if (all.push(problem) === listedMax) break;
  if (all.length > 0) yield renderMultiError(all);
}

/** Yields only the first error, with a prefix. */
export function* first(problems: Problems, prefix = ""): Problems {
  for (const problem of problems) {
    yield prefix + problem;
    return;
  }
}

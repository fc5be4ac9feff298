import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { joinBytes } from "../../lib/bytes/join-bytes.ts";
import type { StateCheck, StateLoader } from "../consensus.ts";

/** Returns the loader of a small state machine that decodes a snapshot whole. `prepare` returns its installation. */
export function wholeLoader(
  prepare: (state: Uint8Array, check?: StateCheck) => SlicedWork<() => void>,
): StateLoader {
  const chunks: Uint8Array[] = [];
  return {
    *write(chunk) {
      chunks.push(new Uint8Array(chunk));
      yield* [];
    },
    *end(check) {
      return { install: yield* prepare(joinBytes(chunks), check), encode: () => chunks };
    },
  };
}

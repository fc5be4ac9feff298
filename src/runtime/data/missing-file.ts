import { errnoOf } from "../../lib/errors.ts";

export function isMissing(error: unknown): boolean {
  return errnoOf(error) === "ENOENT";
}

/** Maps ENOENT to `undefined` and rethrows other errors. */
export function ignoreMissing(error: unknown): undefined {
  if (!isMissing(error)) throw error;
  return undefined;
}

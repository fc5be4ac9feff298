/** Guards a `create` command whose route replaces an existing object. */
import { StatusError } from "../client/http/errors.ts";
import { CommandFailure, orFail } from "./command.ts";

/** The write reports an invalid name or a missing permission in its own words. */
const absentStatuses: ReadonlySet<number> = new Set([400, 401, 403, 404]);

/** Returns the object that a write would replace. Rejects with `CommandFailure` if that stays unknown. */
export function readReplaced<Row>(
  reading: Promise<Row | undefined>,
  explain: (reason: string) => string,
): Promise<Row | undefined> {
  const found = reading.catch((error: unknown) => {
    if (error instanceof StatusError && absentStatuses.has(error.status)) return undefined;
    throw error;
  });
  return orFail(found, explain);
}

/** Throws `CommandFailure` unless `lost` is empty. */
export function refuseErasure(object: string, lost: readonly string[], remedy: string): void {
  if (lost.length === 0) return;
  throw new CommandFailure(`Error: ${object} exists, and would lose its ${lost.join(", ")}.\n${remedy}`);
}

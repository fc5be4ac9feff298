import type { Scope } from "../store/scope.ts";
import { findToken } from "./tables.ts";

/** Names the token that made a change; "" if it is gone. A reader of the change learns nothing else about it. */
export function authorOf(scope: Scope, accessorId: string): string {
  const token = accessorId === "" ? undefined : findToken(scope, accessorId);
  return token === undefined ? "" : token.Name || token.Description;
}

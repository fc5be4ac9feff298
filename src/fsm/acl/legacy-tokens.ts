/**
 * Handles the tokens of the legacy ACL API, which Consul has until 1.10.
 *
 * Their rules and their management type never grant anything here. Only a revocation has an effect.
 */
import { forEachSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { aclTokens } from "../../state/acl/tables.ts";
import type { Scope } from "../../state/store/scope.ts";
import { findLegacyTokens, tokenRecordTypes } from "../../wire/acl/legacy-tokens.ts";
import { str } from "../../wire/schema/scalars.ts";
import { struct } from "../../wire/schema/struct.ts";
import { encodedCommand, notUnderstood } from "../command.ts";
import { opaqueBodies } from "../opaque-records.ts";

/** `ID` is the secret. */
const LegacyAclRequest = struct("ACLRequest", { Op: str, ACL: struct("ACL", { ID: str }) });

/** `/v1/acl/destroy` deletes any token by its secret, also a converted one. */
export const legacyAclCommand = encodedCommand(
  { type: tokenRecordTypes.legacy, codec: LegacyAclRequest },
  (scope, index, request) => {
    if (request.get("Op") !== "delete") return notUnderstood;
    const token = aclTokens.byAlias(scope, request.get("ACL").ID);
    if (token !== undefined) aclTokens.table.delete(scope, index, token.AccessorID.toLowerCase());
    return undefined;
  },
);

/** Counts the tokens whose only permissions are legacy rules or the legacy management type, as of the first step. */
export function* countLegacyTokens(scope: Scope): SlicedWork<number> {
  const tokens = aclTokens.table.scan(scope).clone();
  const opaque = Object.values(tokenRecordTypes).map((type) => ({ type, bodies: opaqueBodies(scope, type) }));
  let count = 0;
  const add = (type: number, value: Uint8Array): void => {
    const [token] = findLegacyTokens([{ type, value }]);
    if (token !== undefined && (token.grant !== "links" || token.accessor === "")) count += 1;
  };
  yield* forEachSliced(tokens.values(), ({ bytes }) => add(tokenRecordTypes.current, bytes));
  for (const { type, bodies } of opaque) yield* forEachSliced(bodies, (body) => add(type, body));
  return count;
}

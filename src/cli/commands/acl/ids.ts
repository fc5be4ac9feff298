/** Resolves ID prefixes: the API accepts only full IDs. */
import type { HttpClient } from "../../../client/http/http-client.ts";
import { ClientUseError } from "../../../client/http/errors.ts";
import {
  aclBindingRules,
  aclList,
  aclPolicies,
  aclRoles,
  aclTokens,
  type AclKind,
} from "../../../client/acl/store.ts";
import { anonymousId } from "../../../domain/well-known-names.ts";

/** An ACL resource kind with IDs. */
interface Identified<Entry> {
  readonly kind: AclKind<unknown, Entry>;
  /** Name of the kind in error messages. */
  readonly word: string;
  idOf(entry: Entry): string;
  /** Well-known names and their IDs. */
  readonly aliases: ReadonlyMap<string, string>;
}

const none: ReadonlyMap<string, string> = new Map();

export const tokenIds = {
  kind: aclTokens,
  word: "token",
  idOf: (entry: { readonly AccessorID: string }) => entry.AccessorID,
  aliases: new Map([["anonymous", anonymousId]]),
} as const;

const idOfRow = (entry: { readonly ID: string }): string => entry.ID;

export const policyIds = {
  kind: aclPolicies,
  word: "policy",
  idOf: idOfRow,
  aliases: new Map([
    ["global-management", "00000000-0000-0000-0000-000000000001"],
    ["builtin/global-read-only", "00000000-0000-0000-0000-000000000002"],
  ]),
} as const;

export const roleIds = { kind: aclRoles, word: "role", idOf: idOfRow, aliases: none } as const;

export const ruleIds = { kind: aclBindingRules, word: "rule", idOf: idOfRow, aliases: none } as const;

const idLength = 36;

/** Resolves an ID prefix. Rejects with `ClientUseError` unless exactly one ID matches. */
export async function resolveIdPrefix<Entry>(
  client: HttpClient,
  { kind, word, idOf, aliases }: Identified<Entry>,
  typed: string,
): Promise<string> {
  const alias = aliases.get(typed);
  if (alias !== undefined) return alias;
  if (typed.length === idLength) return typed;
  const start = typed.toLowerCase();
  const [id, ...others] = (await aclList(client, kind)).map(idOf).filter((one) => one.startsWith(start));
  if (others.length > 0) throw new ClientUseError(`Partial ${word} ID is not unique`);
  if (id === undefined) throw new ClientUseError(`No such ${word} ID with prefix: ${typed}`);
  return id;
}

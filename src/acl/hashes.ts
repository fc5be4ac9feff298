/**
 * Content hashes of tokens, policies and roles: BLAKE2b over their concatenated fields.
 *
 * ACL replication compares them, so they must equal Consul's. Source: the `SetHash` functions in Consul's
 * structs/acl.go.
 */
import { hash } from "node:crypto"; // arch-ignore: a hash is a pure function
import { blake2b } from "@noble/hashes/blake2.js";
import { unlessThrown } from "../lib/errors.ts";
import { once } from "../lib/once.ts";
import type {
  AclLink,
  AclNodeIdentity,
  AclPolicy,
  AclRole,
  AclServiceIdentity,
  AclToken,
} from "../wire/structs/acl.ts";

const hashBytes = 32;
const utf8 = new TextEncoder();

const nativeHash = (bytes: Uint8Array): Uint8Array => new Uint8Array(hash("blake2b256", bytes, "buffer"));
/** Bun has BLAKE2b of this length, but does not list it. Node lacks it. */
const hasNativeHash = once(() => unlessThrown(Error, () => nativeHash(new Uint8Array())) !== undefined);

function hashOf(texts: readonly string[]): Uint8Array {
  const bytes = utf8.encode(texts.join(""));
  return hasNativeHash() ? nativeHash(bytes) : blake2b(bytes, { dkLen: hashBytes });
}

interface Identities {
  readonly ServiceIdentities: readonly (AclServiceIdentity | null)[] | null;
  readonly NodeIdentities: readonly (AclNodeIdentity | null)[] | null;
}

function identityTexts({ ServiceIdentities, NodeIdentities }: Identities): readonly string[] {
  return [
    ...(ServiceIdentities ?? []).flatMap((one) => [one?.ServiceName ?? "", ...(one?.Datacenters ?? [])]),
    ...(NodeIdentities ?? []).flatMap((one) => [one?.NodeName ?? "", one?.Datacenter ?? ""]),
  ];
}

const ids = (links: readonly AclLink[] | null): readonly string[] => (links ?? []).map(({ ID }) => ID);

/** The fields of a token or role that Consul 1.16 does not know. */
type AddedFields = Pick<AclToken, "TemplatedPolicies"> & { readonly tokenName?: string };

/** Renders the added fields for comparison. Returns "" if they are empty, so such a row hashes as in Consul 1.16. */
export function addedFieldsText({ TemplatedPolicies, tokenName = "" }: AddedFields): string {
  const templates = (TemplatedPolicies ?? []).map((one) => [
    one?.TemplateName ?? "",
    one?.TemplateVariables?.Name ?? "",
    one?.Datacenters ?? [],
  ]);
  return tokenName === "" && templates.length === 0 ? "" : JSON.stringify([tokenName, templates]);
}

/** Excludes IDs and secrets, which are immutable. */
export function tokenHash(token: AclToken): Uint8Array {
  const { Name, Description, Local, Policies, Roles, TemplatedPolicies } = token;
  const added = addedFieldsText({ tokenName: Name, TemplatedPolicies });
  const scope = Local ? "local" : "global";
  return hashOf([Description, scope, ...ids(Policies), ...ids(Roles), ...identityTexts(token), added]);
}

export function policyHash({ Name, Description, Rules, Datacenters, HasBlocks }: AclPolicy): Uint8Array {
  return hashOf([Name, Description, Rules, ...(Datacenters ?? []), HasBlocks ? "blocks" : ""]);
}

export function roleHash(role: AclRole): Uint8Array {
  return hashOf([
    role.Name,
    role.Description,
    ...ids(role.Policies),
    ...identityTexts(role),
    addedFieldsText(role),
  ]);
}

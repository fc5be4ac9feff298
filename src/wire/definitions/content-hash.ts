/**
 * Computes a service's `ContentHash` as Go's `mitchellh/hashstructure` does for the Go client's `AgentService`, so
 * clients see the same hash from Consul and Proconsul.
 *
 * Fields are hashed by name and value, regardless of order. The hash therefore follows from the struct definitions,
 * apart from the Go type names.
 */
import { must } from "../../lib/assert.ts";
import { fnv64, fnv64Pair, hexOf64, xor64, zeroHash, type Hash64 } from "../../lib/bytes/fnv64.ts";
import type { Codec, Form, JsonObject, JsonValue } from "../schema/codec.ts";
import { isJsonArray } from "../schema/collections.ts";
import { AgentService } from "./agent-service.ts";

/** Go type names that differ from ours. */
const libraryNames: Readonly<Record<string, string>> = {
  Weights: "AgentWeights",
  ApiProxy: "AgentServiceConnectProxyConfig",
  ApiConnect: "AgentServiceConnect",
  ApiUpstream: "Upstream",
  ApiExpose: "ExposeConfig",
  ApiExposePath: "ExposePath",
};

/** Fields excluded from the hash, by struct. */
const ignored: Readonly<Record<string, readonly string[]>> = {
  AgentService: ["Namespace", "Partition", "Datacenter", "Locality", "SyncError"],
};

/** Fields of the Go types that an agent never sets. */
const neverFilled: Readonly<Record<string, string>> = { ApiConnect: "SidecarService" };

type StructForm = Extract<Form, { readonly kind: "struct" }>;

const utf8 = new TextEncoder();

/** The Consul version whose hash to compute. They differ because empty fields count, and 2.0 has more fields. */
export type HashVersion = "1.16" | "2.0";

/** Returns the hash in hexadecimal. The service's own `ContentHash` must be empty. */
export function contentHash(service: AgentService, version: HashVersion = "1.16"): string {
  return hexOf64(hashOf(AgentService, service, version));
}

function hashOf<T>(codec: Codec<T>, value: T, version: HashVersion): Hash64 {
  const form = must(codec.form, "user-visible fields must have a schema");
  if (form.kind === "struct") return value === null ? nothing : hashStruct(form, value as Fields, version);
  if (form.kind === "list") {
    return inOrder(((value ?? []) as unknown[]).map((one) => hashOf(form.item, one, version)));
  }
  if (form.kind === "map") {
    return hashEntries((value ?? {}) as Fields, (one) => hashOf(form.item, one, version));
  }
  return form.kind === "int" ? hashInteger(BigInt(value as number)) : hashAny(value as JsonValue);
}

type Fields = Readonly<Record<string, unknown>>;

function hashStruct({ name, members }: StructForm, value: Fields, version: HashVersion): Hash64 {
  let hash = hashText(libraryNames[name] ?? name);
  for (const { name: member, codec, omitEmpty, since } of members) {
    if (ignored[name]?.includes(member) === true) continue;
    const found = value[member];
    // Keeps the hashes of Consul 1.16 for services that do not use newer fields.
    if (version === "1.16" && since !== undefined && codec.isEmpty(found)) continue;
    // Go omits a struct only if it is behind a pointer, which is then nil.
    const isLeftOut = omitEmpty && codec.form?.kind === "struct" && codec.isEmpty(found);
    hash = xor64(hash, fnv64Pair(hashText(member), isLeftOut ? nothing : hashOf(codec, found, version)));
  }
  const unfilled = neverFilled[name];
  return unfilled === undefined ? hash : xor64(hash, fnv64Pair(hashText(unfilled), nothing));
}

function hashEntries<T>(entries: Readonly<Record<string, T>>, hashItem: (item: T) => Hash64): Hash64 {
  let hash = zeroHash;
  for (const [key, item] of Object.entries(entries)) {
    hash = xor64(hash, fnv64Pair(hashText(key), hashItem(item)));
  }
  return hash;
}

/** Hashes a schemaless value. Go decodes JSON numbers as floats; a `bigint` arrived as an integer. */
function hashAny(value: JsonValue): Hash64 {
  if (value === null) return nothing;
  if (typeof value === "string") return hashText(value);
  if (typeof value === "boolean") return fnv64(Uint8Array.of(value ? 1 : 0));
  if (typeof value === "number") return hashEight((view) => view.setFloat64(0, value, true));
  if (typeof value === "bigint") return hashInteger(value);
  return isJsonArray(value) ? inOrder(value.map(hashAny)) : hashEntries(value as JsonObject, hashAny);
}

function hashText(text: string): Hash64 {
  return fnv64(utf8.encode(text));
}

function hashInteger(value: bigint): Hash64 {
  return hashEight((view) => view.setBigInt64(0, value, true));
}

function hashEight(write: (view: DataView) => void): Hash64 {
  const bytes = new Uint8Array(8);
  write(new DataView(bytes.buffer));
  return fnv64(bytes);
}

function inOrder(hashes: readonly Hash64[]): Hash64 {
  return hashes.reduce(fnv64Pair, zeroHash);
}

/** Go hashes nil as the integer 0. */
const nothing = hashInteger(0n);

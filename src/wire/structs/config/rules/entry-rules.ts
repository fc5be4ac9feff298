/** Normalizes, validates and hashes config entries. */
import { anyNamespace, defaultNamespace } from "../../../../domain/namespaces.ts";
import { fnv64 } from "../../../../lib/bytes/fnv64.ts";
import { encodeMsgpack } from "../../../schema/codec.ts";
import { AnyConfigEntry, rowOfKind, type ConfigEntry } from "../entry.ts";
import { withStoredNamespace } from "../references.ts";
import { namespaceProblems } from "./namespace-rules.ts";
import { first } from "./problems.ts";

/** Returns the entry as all servers store it. */
export function normalizeEntry(given: ConfigEntry): ConfigEntry {
  return withHash(rowOfKind(given.Kind).normalize(withStoredNamespace(withSourceNamespaces(given))));
}

/** A source does not inherit the wildcard namespace. Spelling that out leaves the meaning of stored entries alone. */
function withSourceNamespaces(entry: ConfigEntry): ConfigEntry {
  if (entry.Kind !== "service-intentions" || entry.Namespace !== anyNamespace) return entry;
  const Sources =
    entry.Sources?.map((one) => ({ ...one, Namespace: one.Namespace || defaultNamespace })) ?? null;
  return { ...entry, Sources };
}

/** Sets the content hash of a normalized entry. */
export function withHash<E extends ConfigEntry>(entry: E): E {
  const { high, low } = fnv64(contentOf(entry));
  return { ...entry, Hash: (BigInt(high) << 32n) | BigInt(low) };
}

/** Compares two entries of one kind, ignoring indexes, hash and status. */
export function isSameEntry(one: ConfigEntry, other: ConfigEntry): boolean {
  return Buffer.compare(contentOf(one), contentOf(other)) === 0;
}

/** Like `isSameEntry`, for one that any release has stored: ignores derived fields, and the encoding of numbers. */
export function isEquivalentEntry(stored: ConfigEntry, normalized: ConfigEntry): boolean {
  const textOf = (entry: ConfigEntry): string => AnyConfigEntry.json(withoutBookkeeping(entry));
  return isSameEntry(stored, normalized) || textOf(normalizeEntry(stored)) === textOf(normalized);
}

function withoutBookkeeping(entry: ConfigEntry): ConfigEntry {
  return { ...withoutStatus(entry), Hash: 0n, CreateIndex: 0, ModifyIndex: 0 };
}

function withoutStatus(entry: ConfigEntry): ConfigEntry {
  return "Status" in entry ? { ...entry, Status: { Conditions: null } } : entry;
}

function contentOf(entry: ConfigEntry): Uint8Array {
  return encodeMsgpack(AnyConfigEntry, withoutBookkeeping(entry));
}

/** Validates the name of a normalized entry, for writes and deletions. */
export function nameProblem(entry: ConfigEntry): string | undefined {
  const [problem] = [
    ...(rowOfKind(entry.Kind).validateName?.(entry) ?? []),
    ...first(namespaceProblems(entry)),
  ];
  return problem;
}

/** Validates a normalized entry in isolation. Returns the first error. */
export function entryProblem(entry: ConfigEntry): string | undefined {
  const [problem] = rowOfKind(entry.Kind).validate(entry);
  return problem;
}

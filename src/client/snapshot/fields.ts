/** Compares items field by field. Absent and empty values are equal: versions differ in which they write. */
import type { JsonRecord } from "../json/shape.ts";

/** Fields that change with every write, or that servers compute. */
const derivedFields: readonly string[] = ["CreateIndex", "ModifyIndex", "Hash"];

export function without(fields: JsonRecord, names: readonly string[]): JsonRecord {
  return Object.fromEntries(Object.entries(fields).filter(([name]) => !names.includes(name)));
}

export function withoutDerived(fields: JsonRecord): JsonRecord {
  return without(fields, derivedFields);
}

type Leaf = string | number | bigint | boolean;

/** Maps whose keys are the user's. There, a key with an empty value differs from an absent one. */
const userMaps = /(?:^|\.)(?:\w*Meta|Config|Arguments|Add|Set)\./u;

/** Optional settings of upstreams, whose default is not 0. Agents write them only if they are set. */
const optionalNumbers = /\.Limits\.Max\w+$|\.PassiveHealthCheck\.(?:\w*Consecutive|\w+Ejection)\w+$/u;

/** Returns the non-empty scalars by path, such as `Sources[0].Name`. */
export function leavesOf(
  value: unknown,
  path = "",
  leaves = new Map<string, Leaf>(),
): ReadonlyMap<string, Leaf> {
  if (Array.isArray(value)) {
    for (const [at, item] of value.entries()) leavesOf(item, `${path}[${at}]`, leaves);
  } else if (typeof value === "object" && value !== null) {
    // A subset without a filter has only its name.
    if (/(?:^|\.)Subsets\.[^.]+$/u.test(path)) leaves.set(path, true);
    for (const [name, item] of Object.entries(value)) {
      leavesOf(item, path === "" ? name : `${path}.${name}`, leaves);
    }
  } else if (value !== null && value !== undefined) {
    // An empty item of a list counts: a policy for the datacenters `[""]` applies nowhere.
    const counts = Boolean(value) || path.endsWith("]") || userMaps.test(path) || optionalNumbers.test(path);
    if (counts) leaves.set(path, value as Leaf);
  }
  return leaves;
}

/** Returns the paths at which two values differ, sorted. */
export function changedPaths(before: unknown, after: unknown): readonly string[] {
  const [old, now] = [leavesOf(before), leavesOf(after)];
  return [...new Set([...old.keys(), ...now.keys()])]
    .filter((path) => old.get(path) !== now.get(path))
    .sort();
}

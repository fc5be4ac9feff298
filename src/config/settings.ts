/** Merged raw settings from files, flags and defaults, accessed by key path. */
import { assert } from "../lib/assert.ts";
import type { KeyPath } from "./keys/keys.ts";

/** A JSON value as configuration files hold it. */
export type SettingValue =
  | string
  | number
  | bigint
  | boolean
  | null
  | readonly SettingValue[]
  | { readonly [key: string]: SettingValue };

/** A tree of settings in the shape of a configuration file. */
export type SettingTree = { readonly [key: string]: SettingValue };

/** Returns the value at a dotted path, or `undefined` if any segment is missing. */
export function settingAt(tree: SettingTree, path: string): SettingValue | undefined {
  let at: SettingValue | undefined = tree;
  for (const part of path.split(".")) {
    if (typeof at !== "object" || at === null || Array.isArray(at)) return undefined;
    at = (at as SettingTree)[part];
  }
  return at;
}

/** Returns a copy of `tree` with `value` at a dotted path, creating intermediate objects. */
export function withSetting(tree: SettingTree, path: string, value: SettingValue): SettingTree {
  const [head = "", ...rest] = path.split(".");
  if (rest.length === 0) return { ...tree, [head]: value };
  const inner = tree[head];
  const below =
    typeof inner === "object" && inner !== null && !Array.isArray(inner) ? (inner as SettingTree) : {};
  return { ...tree, [head]: withSetting(below, rest.join("."), value) };
}

/** Returns a copy of `tree` without the value at a dotted path. */
export function withoutSetting(tree: SettingTree, path: string): SettingTree {
  const [head = "", ...rest] = path.split(".");
  const { [head]: value, ...others } = tree;
  if (rest.length === 0 || typeof value !== "object" || value === null || Array.isArray(value)) return others;
  return { ...others, [head]: withoutSetting(value as SettingTree, rest.join(".")) };
}

type Text = KeyPath<"string" | "duration">;
type Count = KeyPath<"int" | "uint" | "float">;

/**
 * Every accepted key with its merged value. An unset key without a default is `undefined`.
 *
 * The getters' type assertions hold because files are decoded against the same tables that define the paths.
 */
export class Settings {
  /** In the shape of a configuration file; frozen. */
  readonly tree: SettingTree;

  constructor(tree: SettingTree) {
    this.tree = tree;
  }

  text(path: Text): string | undefined {
    const value = settingAt(this.tree, path);
    assert(value === undefined || typeof value === "string", `${path} is a string`);
    return value;
  }

  bool(path: KeyPath<"bool">): boolean | undefined {
    const value = settingAt(this.tree, path);
    assert(value === undefined || typeof value === "boolean", `${path} is a boolean`);
    return value;
  }

  number(path: Count): number | undefined {
    const value = settingAt(this.tree, path);
    assert(value === undefined || typeof value === "number", `${path} is a number`);
    return value;
  }

  /** An absent list is empty. */
  strings(path: KeyPath<"strings">): readonly string[] {
    const value = settingAt(this.tree, path) ?? [];
    assert(Array.isArray(value), `${path} is a list`);
    return value as readonly string[];
  }

  /** An absent map is empty. */
  map(path: KeyPath<"map">): Readonly<Record<string, string>> {
    const value = settingAt(this.tree, path) ?? {};
    assert(typeof value === "object" && value !== null && !Array.isArray(value), `${path} is a map`);
    return value as Readonly<Record<string, string>>;
  }

  /** The objects of a list; an absent list is empty. Lists of structured keys are named without `[]`. */
  objects(path: string): readonly SettingTree[] {
    const value = settingAt(this.tree, path) ?? [];
    assert(Array.isArray(value), `${path} is a list`);
    return value as readonly SettingTree[];
  }

  /** Any value, for keys that only pass through. */
  at(path: string): SettingValue | undefined {
    return settingAt(this.tree, path);
  }
}

/**
 * Generates a least-privilege policy from recorded checks.
 *
 * Each name gets its own rule. Above a threshold that the caller sets, related names are merged into a prefix rule:
 *
 *     app/a app/b app/c …   →   key_prefix "app/"          keys in one folder
 *     web db cache …        →   service_prefix ""          reads of services, nodes and other flat resources
 *
 * Writes are merged only within key folders. Nothing is merged across a denied check.
 */
import { displayText, type ByteString } from "../../lib/bytes/byte-string.ts";
import type { RecordedPermission } from "../recorder.ts";
import { needs } from "./authorizer.ts";
import { isPlain } from "./blocks.ts";
import { levels, type Level, type Rule, type RuleResource } from "./rule-set.ts";
import { grants } from "./rule-table.ts";

/** Options for merging names into prefix rules. */
export interface MergeOptions {
  /** Minimum number of names to merge; `undefined` disables merging. */
  readonly namesMin: number | undefined;
}

/** Returns sorted rules for the allowed checks. */
export function leastPrivilegeRules(
  permissions: readonly RecordedPermission[],
  { namesMin }: MergeOptions,
): readonly Rule[] {
  const wanted = new GrantSet();
  for (const recorded of permissions) if (recorded.isAllowed) wanted.add(recorded);
  if (namesMin !== undefined) wanted.join(namesMin, denials(permissions));
  return wanted.rules();
}

interface Grant {
  readonly resource: RuleResource;
  readonly isPrefix: boolean;
  readonly name: string;
  level: Level;
  intentions: Level | undefined;
}

class GrantSet {
  readonly #wants = new Map<string, Grant>();

  add({ permission, name, names }: RecordedPermission): void {
    const { resource, level } = needs[permission];
    // An "any" check is satisfied by the name in another note.
    if (names === "any") return;
    if (resource === "intention") {
      const isEvery = name === "*";
      const want = this.#want("service", { name: isEvery ? "" : name, isPrefix: isEvery || names === "all" });
      want.intentions = higher(want.intentions ?? "deny", level);
      return;
    }
    const isPrefix = isPlain(resource) || names === "all";
    const shown = resource === "key" ? displayText(name as ByteString) : name;
    const want = this.#want(resource, { name: isPlain(resource) ? "" : shown, isPrefix });
    want.level = higher(want.level, level);
  }

  #want(resource: RuleResource, { name, isPrefix }: Pick<Grant, "name" | "isPrefix">): Grant {
    const key = `${resource} ${isPrefix ? "p" : "e"}${name}`;
    const want = this.#wants.get(key) ?? { resource, isPrefix, name, level: "deny", intentions: undefined };
    this.#wants.set(key, want);
    return want;
  }

  /** Adds a prefix rule for each large group of related names with the same level. */
  join(namesMin: number, denied: readonly Denial[]): void {
    const groups = new Map<string, Grant[]>();
    for (const want of this.#wants.values()) {
      const mergedPrefix = want.isPrefix || want.intentions !== undefined ? undefined : mergePrefix(want);
      if (mergedPrefix === undefined) continue;
      const key = `${want.resource} ${want.level} ${mergedPrefix}`;
      groups.set(key, [...(groups.get(key) ?? []), want]);
    }
    for (const group of groups.values()) {
      const [first] = group;
      if (first === undefined || group.length < namesMin) continue;
      const { resource, level } = first;
      const name = mergePrefix(first) ?? "";
      const isDenied = denied.some(
        (one) => one.resource === resource && one.name.startsWith(name) && grants(level, one.level),
      );
      if (isDenied) continue;
      const joined = this.#want(resource, { name, isPrefix: true });
      joined.level = higher(joined.level, level);
    }
  }

  rules(): readonly Rule[] {
    const wants = [...this.#wants.values()].sort(byResourceAndName);
    const retained: Grant[] = [];
    for (const want of wants) {
      // A longer match overrides a shorter prefix, so it must grant at least as much.
      const above = retained.findLast(
        (one) => one.isPrefix && one.resource === want.resource && want.name.startsWith(one.name),
      );
      const level = higher(want.level, above?.level ?? "deny");
      const intentions = maybeHigher(want.intentions, above?.intentions);
      const merged = { ...want, level, intentions };
      if (above?.level === level && ofIntentions(above) === ofIntentions(merged)) continue;
      retained.push(merged);
    }
    return retained.map(toRule);
  }
}

interface Denial {
  readonly resource: string;
  readonly name: string;
  readonly level: Level;
}

function denials(permissions: readonly RecordedPermission[]): readonly Denial[] {
  return permissions
    .filter((recorded) => !recorded.isAllowed)
    .map(({ permission, name }) => {
      const { resource, level } = needs[permission];
      return { resource, level, name: resource === "key" ? displayText(name as ByteString) : name };
    });
}

/** Returns the prefix that a name can merge into: a key's folder, or "" for reads of other resources. */
function mergePrefix({ resource, name, level }: Grant): string | undefined {
  if (resource !== "key") return level === "read" ? "" : undefined;
  const slash = name.lastIndexOf("/", name.length - 2);
  return slash < 0 ? undefined : name.slice(0, slash + 1);
}

function higher(one: Level, other: Level): Level {
  return levels.indexOf(one) >= levels.indexOf(other) ? one : other;
}

function maybeHigher(one: Level | undefined, other: Level | undefined): Level | undefined {
  return one === undefined || other === undefined ? (one ?? other) : higher(one, other);
}

/** Sorts by resource, then name, so that a prefix precedes the rules it covers. */
function byResourceAndName(one: Grant, other: Grant): number {
  if (one.resource !== other.resource) return one.resource < other.resource ? -1 : 1;
  if (one.name !== other.name) return one.name < other.name ? -1 : 1;
  return Number(other.isPrefix) - Number(one.isPrefix);
}

function toRule({ resource, isPrefix, name, level, intentions }: Grant): Rule {
  if (isPlain(resource)) return { resource, scope: "all", name: "", level };
  const rule = { resource, scope: isPrefix ? "prefix" : "exact", name, level } as const;
  const given = ofIntentions({ level, intentions });
  return given === ofIntentions({ level, intentions: undefined }) ? rule : { ...rule, intentions: given };
}

/** Service read implies intention read. */
function ofIntentions({ level, intentions = "deny" }: Pick<Grant, "level" | "intentions">): Level {
  return higher(intentions, level === "deny" ? "deny" : "read");
}

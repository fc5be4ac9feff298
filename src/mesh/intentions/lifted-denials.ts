/**
 * Finds the L7 intentions that lift a denial under default allow. Only the most specific intention applies, so a
 * request that none of its permissions matches gets the default policy, and not the action of a wildcard.
 */
import { lowerName } from "../../domain/lower-name.ts";
import { patternsOf } from "../../domain/qualified-name.ts";
import type { IntentionPermission } from "../../wire/structs/config/intentions.ts";
import { qualifiedEntry } from "../../wire/structs/config/references.ts";
import type { Intention } from "../../wire/structs/intention.ts";
import type { EntryChange } from "../chain/relations.ts";
import { hasPermissions } from "./decide.ts";
import { destinationOf, intentionsOf, sourceName } from "./of-entry.ts";

export interface LiftedDenial {
  /** Names both intentions. */
  readonly fact: string;
  /** The change that writes the L7 intention, or else the denial. */
  readonly change: EntryChange | undefined;
  /** The change writes permissions that only allow, and so restrict nothing, over a denial of all other requests. */
  readonly isIneffective: boolean;
}

export const liftedDenialRemedy = `end its permissions with {"Action": "deny", "HTTP": {"PathPrefix": "/"}}`;

/** Evaluates the stored intentions as the changes leave them. */
export function liftedDenials(stored: readonly Intention[], changes: readonly EntryChange[]): LiftedDenial[] {
  const lists = Map.groupBy(stored, (one) => lowerName(destinationOf(one)));
  const changeOf = new Map<Intention, EntryChange>();
  for (const change of changes) {
    const entry = qualifiedEntry(change.entry);
    if (entry.Kind !== "service-intentions") continue;
    const written = change.isGone ? [] : [...intentionsOf(entry)];
    lists.set(lowerName(entry.Name), written);
    for (const one of written) changeOf.set(one, change);
  }

  const bySource = new Map(
    lists.entries().map(([name, list]) => [name, new Map(list.map((one) => [sourceKey(one), one]))] as const),
  );
  const found = new Map<Intention, LiftedDenial>();
  for (const [destination, own] of lists) {
    const layers = patternsOf(destination);
    // A wildcard source also overrides the denial of a named source at a wildcard destination.
    const hasWildcard = own.some((one) => one.SourceName === "*" && hasPermissions(one));
    for (const caller of hasWildcard ? layers.flatMap((name) => lists.get(name) ?? []) : own) {
      const keys = patternsOf(sourceName(caller)).map((name) => sourceKey(caller, name));
      const [first, next] = layers.flatMap((name) =>
        keys.flatMap((key) => bySource.get(name)?.get(key) ?? []),
      );
      if (!first || !next || !liftsDenial(first, next) || found.get(first)?.isIneffective) continue;
      const change = changeOf.get(first) ?? changeOf.get(next) ?? found.get(first)?.change;
      found.set(first, {
        fact: `${nameOf(first)} overrides the denial ${nameOf(next)}, so the default policy allows every request that its permissions do not match`,
        change,
        isIneffective:
          changeOf.has(first) &&
          finalAction(next) === "deny" &&
          (first.Permissions ?? []).every(isPlainAllow),
      });
    }
  }
  return [...found.values()];
}

const sourceKey = (one: Intention, name = sourceName(one)): string =>
  `${one.SourcePeer.toLowerCase()}/${name}`;

const nameOf = (one: Intention): string =>
  `${one.SourcePeer && `peer:${one.SourcePeer}/`}${sourceName(one)} => ${destinationOf(one)}`;

/** May err towards true: a denying permission of `next` counts unless `first` has one with the same conditions. */
function liftsDenial(first: Intention, next: Intention): boolean {
  if (finalAction(first) !== undefined) return false;
  const isRepeated = ({ HTTP }: IntentionPermission): boolean =>
    (first.Permissions ?? []).some(
      (one) => !needsJwt(one) && JSON.stringify(one.HTTP) === JSON.stringify(HTTP),
    );
  return (
    next.Action === "deny" ||
    (next.Permissions ?? []).some((one) => one.Action === "deny" && !isRepeated(one))
  );
}

/** Returns the action for the remaining requests; `undefined` if the default policy decides them. */
function finalAction(one: Intention): string | undefined {
  return hasPermissions(one) ? one.Permissions?.find(matchesAll)?.Action : one.Action;
}

function matchesAll({ HTTP: http }: IntentionPermission): boolean {
  const isAnyPath = http?.PathPrefix === "/" || /^\^?\/?\.\*\$?$/u.test(http?.PathRegex ?? "");
  return isAnyPath && !http?.Header?.length && !http?.Methods?.length;
}

const needsJwt = ({ JWT }: IntentionPermission): boolean => Boolean(JWT?.Providers?.length);

const isPlainAllow = (one: IntentionPermission): boolean => one.Action === "allow" && !needsJwt(one);

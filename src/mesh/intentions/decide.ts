/**
 * Matches intentions against a connection and decides it.
 *
 * The matching intention with the highest precedence decides. Exact names outrank wildcards, and the destination
 * outranks the source. If none matches, the ACL default policy applies. Source: Consul's connect/authz.go and
 * state/intention.go.
 */
import { forEachSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { patternsOf } from "../../domain/qualified-name.ts";
import type { Intention, IntentionSide } from "../../wire/structs/intention.ts";
import { destinationOf, sourceName } from "./of-entry.ts";

/** A service on one side of a connection, by its qualified name. `peer` is "" for the local cluster. */
export interface Party {
  readonly name: string;
  readonly peer?: string;
}

/** Reports whether an intention matches a service on the given side. */
export function intentionMatches(
  intention: Intention,
  side: IntentionSide,
  { name, peer = "" }: Party,
): boolean {
  const isSource = side === "source";
  if (isSource && intention.SourcePeer !== peer) return false;
  return patternsOf(name).includes(isSource ? sourceName(intention) : destinationOf(intention));
}

/** Evaluation order. Intentions of equal precedence never match the same connection. */
export function byPrecedence(a: Intention, b: Intention): number {
  if (a.Precedence !== b.Precedence) return b.Precedence - a.Precedence;
  for (const name of [
    "SourceSamenessGroup",
    "SourcePeer",
    "SourceNS",
    "SourceName",
    "DestinationNS",
    "DestinationName",
  ] as const) {
    if (a[name] !== b[name]) return a[name] < b[name] ? -1 : 1;
  }
  return 0;
}

export interface Decision {
  readonly isAllowed: boolean;
  /** The deciding intention; `undefined` if the default policy applied. */
  readonly by: Intention | undefined;
}

export interface DecisionOptions {
  /** The default policy. */
  readonly isAllowedByDefault: boolean;
  /** Result for an intention with L7 permissions. */
  readonly mayHavePermissions: boolean;
}

/** `intentions` must already match the opposite side and be sorted by precedence. */
export function decide(
  intentions: readonly Intention[],
  { side, party }: { readonly side: IntentionSide; readonly party: Party },
  options: DecisionOptions,
): Decision {
  return decisionBy(
    intentions.find((one) => intentionMatches(one, side, party)),
    options,
  );
}

/** Indexed `decide` for many local services, with O(1) cost per name. */
export function* decider(
  intentions: readonly Intention[],
  side: IntentionSide,
  options: DecisionOptions,
): SlicedWork<(name: string) => Decision> {
  const isSource = side === "source";
  const positions = new Map<string, number>();
  yield* forEachSliced(intentions.entries(), ([position, one]) => {
    const name = isSource ? sourceName(one) : destinationOf(one);
    if (!positions.has(name) && !(isSource && one.SourcePeer !== "")) positions.set(name, position);
  });
  const positionOf = (name: string): number => positions.get(name) ?? intentions.length;
  return (name) => decisionBy(intentions[Math.min(...patternsOf(name).map(positionOf))], options);
}

function decisionBy(by: Intention | undefined, options: DecisionOptions): Decision {
  if (by === undefined) return { isAllowed: options.isAllowedByDefault, by };
  return { isAllowed: hasPermissions(by) ? options.mayHavePermissions : by.Action === "allow", by };
}

/** Reports whether an intention has L7 permissions. */
export function hasPermissions({ Permissions }: Intention): boolean {
  return (Permissions ?? []).length > 0;
}

/** Formats an intention for denial reasons and logs. */
export function describeIntention(intention: Intention): string {
  const { ID, SourceNS, SourceName, SourcePeer, DestinationNS, DestinationName } = intention;
  const peer = SourcePeer === "" ? "" : `peer(${SourcePeer})/`;
  const summary = hasPermissions(intention)
    ? `Permissions: ${intention.Permissions?.length}`
    : `Action: ${intention.Action.toUpperCase()}`;
  const id = ID === "" ? "" : `ID: ${ID}, `;
  const names = `${peer}${SourceNS}/${SourceName} => ${DestinationNS}/${DestinationName}`;
  return `${names} (${id}Precedence: ${intention.Precedence}, ${summary})`;
}

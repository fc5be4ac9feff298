/** Seeded writes and deletions among chains, valid or not, and the entries that depend on them. */
import { lowerName } from "../../../domain/lower-name.ts";
import type { Draw } from "../../../lib/testing/recorded.ts";
import type { JsonObject } from "../../../wire/schema/codec.ts";
import { nameOfEntry, type ConfigEntry } from "../../../wire/structs/config/entry.ts";
import { entryFromJson } from "../../../wire/structs/config/from-json.ts";
import { qualifiedEntry } from "../../../wire/structs/config/references.ts";
import { routingTargets } from "../../../wire/structs/config/routing-targets.ts";
import { normalizeEntry } from "../../../wire/structs/config/rules/entry-rules.ts";
import { entriesIn, type Change, type ListEntries } from "../entries.ts";
import { chainEntries, withNames, type Names } from "./cases.ts";

function dependents(draw: Names): JsonObject[] {
  const service = (): JsonObject => {
    const name = draw.oneOf(draw.services);
    return { Name: draw.mostly(name, [name.toUpperCase(), "*"]), Namespace: draw.oneOf(draw.namespaces) };
  };
  const intentions = (): JsonObject => {
    const rule = draw.chance(1, 4) ? { Permissions: [{ Action: "allow" }] } : { Action: "allow" };
    return { Kind: "service-intentions", ...service(), Sources: [{ Name: "app", ...rule }] };
  };
  const Listeners = [{ Port: 80, Protocol: draw.oneOf(["tcp", "http"]), Services: [service()] }];
  const Services = [{ ...service(), Consumers: [{ Peer: "east" }] }];

  return [
    ...draw.services.map(intentions),
    { Kind: "ingress-gateway", Name: "ingress", Listeners },
    { Kind: "terminating-gateway", Name: "egress" },
    { Kind: "exported-services", Name: "default", Services },
  ];
}

function randomEntries(draw: Names): ConfigEntry[] {
  return [...chainEntries(draw), ...dependents(draw)]
    .filter(() => draw.chance(3, 4))
    .map((json) => entryFromJson(json))
    .map((entry) => qualifiedEntry(entry.Kind === "proxy-defaults" ? normalizeEntry(entry) : entry));
}

const keyOf = (entry: ConfigEntry): string => lowerName(`${entry.Kind}/${nameOfEntry(entry)}`);

/** Returns changes of one set of stored entries. Each is independent of the others. */
export function randomChanges(seeded: Draw): readonly Change[] {
  const draw = withNames(seeded);
  const stored = [...new Map(randomEntries(draw).map((one) => [keyOf(one), one])).values()];
  const before = entriesIn(stored);
  const leadingTo = (service: string): readonly string[] =>
    stored.filter((one) => routingTargets(one).map(lowerName).includes(lowerName(service))).map(nameOfEntry);

  const changeOf = (entry: ConfigEntry, isGone: boolean): Change => {
    const after = [...stored.filter((one) => keyOf(one) !== keyOf(entry)), ...(isGone ? [] : [entry])];
    const listed = ((kind) => after.filter(({ Kind }) => Kind === kind)) as ListEntries;
    return { before, listed, leadingTo, entry, isGone, datacenter: "dc1" };
  };
  const last = (entries: readonly ConfigEntry[]): readonly ConfigEntry[] => entries.slice(-20);
  return [
    ...last(randomEntries(draw)).map((entry) => changeOf(entry, false)),
    ...last(stored).map((entry) => changeOf(entry, true)),
  ];
}

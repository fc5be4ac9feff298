import { expect, test } from "bun:test";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { entryFromJson } from "../../wire/structs/config/from-json.ts";
import { qualifiedEntry } from "../../wire/structs/config/references.ts";
import { normalizeEntry } from "../../wire/structs/config/rules/entry-rules.ts";
import type { EntryChange } from "../chain/relations.ts";
import { liftedDenials } from "./lifted-denials.ts";
import { intentionsOf } from "./of-entry.ts";

/** `destination` is `NAME` or `NAMESPACE/NAME`. */
function to(destination: string, ...Sources: JsonObject[]): EntryChange {
  const [Name = "", Namespace = ""] = destination.split("/").toReversed();
  const entry = normalizeEntry(entryFromJson({ Kind: "service-intentions", Name, Namespace, Sources }));
  return { entry, isGone: false };
}

const deny = (Name: string): JsonObject => ({ Name, Action: "deny" });
const l7 = (Name: string, ...Permissions: JsonObject[]): JsonObject => ({ Name, Permissions });
const health = { Action: "allow", HTTP: { PathExact: "/health" } };
const rest = { Action: "deny", HTTP: { PathPrefix: "/" } };
const closed = to("*", deny("*"));

function findings(stored: readonly EntryChange[], ...changes: EntryChange[]): readonly string[] {
  const intentions = stored.flatMap(({ entry }) =>
    entry.Kind === "service-intentions" ? intentionsOf(qualifiedEntry(entry)) : [],
  );
  return liftedDenials(intentions, changes).map(
    ({ fact, change, isIneffective }) =>
      `${fact.split(",")[0]?.replace("overrides the denial", "over")}, change ${change ? changes.indexOf(change) : "none"}${isIneffective ? ", ineffective" : ""}`,
  );
}

const ineffective = ["web => db over * => *, change 0, ineffective"];
const partial = ["web => db over * => *, change 0"];

test.each<[JsonObject[], readonly string[]]>([
  [[health], ineffective],
  [[{ Action: "allow", HTTP: { PathPrefix: "/", Methods: ["GET"] } }], ineffective],
  [[{ Action: "allow", HTTP: { PathPrefix: "/", Header: [{ Name: "a", Present: true }] } }], ineffective],
  [[{ Action: "allow", HTTP: { PathRegex: "/a.*" } }], ineffective],
  [[{ Action: "deny", HTTP: { PathPrefix: "/admin" } }, health], partial],
  [[{ ...health, JWT: { Providers: [{ Name: "okta" }] } }], partial],
  [[health, rest], []],
  [[health, { ...rest, Action: "allow" }], []],
  [[health, { Action: "deny", HTTP: { PathRegex: ".*" } }], []],
  [[{ Action: "allow", HTTP: { PathRegex: "^/.*$" } }], []],
])("beside a wildcard denial, the permissions %j give %j", (permissions, expected) => {
  expect(findings([closed], to("db", l7("web", ...permissions)))).toEqual([...expected]);
});

test("only the next intention in precedence counts", () => {
  const web = l7("web", health);
  expect(findings([], to("db", web))).toEqual([]);
  expect(findings([closed], to("db", web, { Name: "*", Action: "allow" }))).toEqual([]);
  expect(findings([to("*", deny("*"), { Name: "web", Action: "allow" })], to("db", web))).toEqual([]);
  expect(findings([to("*", deny("api"))], to("db", web))).toEqual([]);
  for (const others of [deny("*"), l7("*", health, rest)]) {
    expect(findings([], to("db", web, others))).toEqual(["web => db over * => db, change 0, ineffective"]);
  }
});

const admin = (Action: string): JsonObject => ({ Action, HTTP: { PathPrefix: "/admin" } });

test.each<[JsonObject[], JsonObject[], boolean]>([
  [[admin("deny")], [health], true],
  [[admin("deny"), { ...rest, Action: "allow" }], [health], true],
  [[admin("deny")], [{ ...admin("allow"), JWT: { Providers: [{ Name: "okta" }] } }], true],
  [[admin("deny")], [admin("allow")], false],
  [[admin("deny")], [admin("deny"), health], false],
  [[admin("deny")], [health, rest], false],
  [[admin("allow")], [health], false],
])("overriding the permissions %j with %j lifts the denial of a path: %p", (wide, own, isLifted) => {
  expect(findings([], to("db", l7("web", ...own), l7("*", ...wide)))).toEqual(
    isLifted ? ["web => db over * => db, change 0"] : [],
  );
});

test("the work grows with the sum of destinations and wildcard sources, not with their product", () => {
  const names = Array.from({ length: 100 }, (_, at) => `s${at}`);
  const { entry } = to("*", ...names.map(deny));
  let reads = 0;
  const stored = (entry.Kind === "service-intentions" ? intentionsOf(entry) : []).map((one) => ({
    ...one,
    get SourceName(): string {
      reads += 1;
      return one.SourceName;
    },
  }));

  const changes = names.map((name) => to(name, l7("s0", health)));
  expect(liftedDenials(stored, changes)).toHaveLength(names.length);
  expect(reads).toBeLessThan(names.length * 10);
});

test("a wildcard source lifts the denial of a named one, unless the destination repeats it", () => {
  const stored = [to("*", deny("bad"))];
  expect(findings(stored, to("db", l7("*", health)))).toEqual([
    "* => db over bad => *, change 0, ineffective",
  ]);
  expect(findings(stored, to("db", l7("*", health), deny("bad")))).toEqual([]);
});

test("a wildcard covers only its own peer and namespaces", () => {
  const peered = to("db", { ...l7("web", health), Peer: "east" });
  expect(findings([closed], peered, to("shop/db", l7("web", health)))).toEqual([]);
  expect(findings([to("*", { ...deny("*"), Peer: "east" })], peered)).toEqual([
    "peer:east/web => db over peer:east/* => *, change 0, ineffective",
  ]);
  expect(findings([to("*/*", { ...deny("*"), Namespace: "*" })], to("shop/db", l7("web", health)))).toEqual([
    "shop/web => shop/db over */* => */*, change 0, ineffective",
  ]);
});

test("changes replace the stored entries, and a new denial is never ineffective", () => {
  const open = to("DB", l7("web", health));
  expect(findings([closed, open])).toEqual(["web => DB over * => *, change none"]);
  const defaults = { entry: entryFromJson({ Kind: "service-defaults", Name: "db" }), isGone: false };
  expect(findings([closed, open], defaults)).toEqual(["web => DB over * => *, change none"]);
  expect(findings([open], closed)).toEqual(["web => DB over * => *, change 0"]);
  expect(findings([closed, open], to("db", l7("web", health, rest)))).toEqual([]);
  expect(findings([closed, open], { ...closed, isGone: true })).toEqual([]);
});

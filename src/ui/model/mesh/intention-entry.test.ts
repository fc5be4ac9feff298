import { expect, test } from "bun:test";
import { hasHttpRules, withoutSource, withSource } from "./intention-entry.ts";
import { intentionKeyOf } from "./intention-key.ts";

const keyOf = (source: string, peer = "") => intentionKeyOf({ source, peer, destination: "db" }, "team");
const namesakes = [
  ["web", "", { Name: "web" }],
  ["default/web", "", { Name: "web", Namespace: "default" }],
  ["web", "east", { Name: "web", Peer: "east" }],
  ["Team/web", "east", { Name: "web", Namespace: "team", Peer: "east" }],
  ["team/a/web", "", { Name: "a/web" }],
] as const;
const head = { Kind: "service-intentions", Name: "db" };
const Sources: readonly object[] = namesakes.map(([, , names]) => ({
  ...names,
  Action: "allow",
  Type: "consul",
}));
const entry = { ...head, Sources, Meta: { owner: "shop" }, JWT: { Providers: [{ Name: "okta" }] } };
const Permissions = [{ Action: "deny", HTTP: { PathExact: "/" } }];

for (const [at, [source, peer, names]] of namesakes.entries()) {
  test(`the source ${JSON.stringify(names)} is added, changed and removed alone`, () => {
    const key = keyOf(source, peer);

    const created = withSource(undefined, key, { Action: "deny" });
    expect(created).toEqual({ ...head, Sources: [{ ...names, Action: "deny" }] });
    expect(withoutSource(created, key)).toBeUndefined();

    const changed = Sources.with(at, { ...names, Permissions, Type: "consul" });
    expect(withSource(entry, key, { Permissions })).toEqual({ ...entry, Sources: changed });
    expect(withoutSource(entry, key)).toEqual({ ...entry, Sources: Sources.toSpliced(at, 1) });
  });
}

test.each([
  [[{ Name: "web", Permissions }], true],
  [[{ Name: "*", Permissions }], true],
  [[{ Name: "*", Namespace: "*", Permissions }], true],
  [[{ Name: "*", Peer: "east", Permissions }], false],
  [
    [
      { Name: "web", Action: "deny" },
      { Name: "*", Permissions },
    ],
    false,
  ],
])("only the deciding source's HTTP rules count (%#)", (sources, expected) => {
  expect(hasHttpRules({ Sources: sources }, keyOf("web"))).toBe(expected);
});

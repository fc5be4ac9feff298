import { expect, test } from "bun:test";
import { entryFromJson } from "./from-json.ts";
import { qualifiedEntry } from "./references.ts";
import { routingTargets } from "./routing-targets.ts";
import { entryProblem, nameProblem, normalizeEntry } from "./rules/entry-rules.ts";

const Splits = [
  { Service: "db", Namespace: "b" },
  { Service: "db" },
  { Service: "b/db", Namespace: "default" },
];
const splitter = entryFromJson({ Kind: "service-splitter", Name: "web", Splits });

test("a reference is in the entry's namespace unless it names one", () => {
  expect(routingTargets(qualifiedEntry({ ...splitter, Namespace: "a" }))).toEqual([
    "b/db",
    "a/db",
    "default/b/db",
  ]);
  expect(routingTargets(qualifiedEntry(normalizeEntry(splitter)))).toEqual(["b/db", "db", "default/b/db"]);
});

test("a namespace that an earlier server stored and ignored stays ignored", () => {
  expect(routingTargets(qualifiedEntry(splitter))).toEqual(["db", "db", "default/b/db"]);
});

test.each([
  [{ Kind: "mesh", Namespace: "a" }, "must be in the default namespace"],
  [{ Kind: "service-intentions", Name: "db", Namespace: "*" }, "cannot follow wildcard namespace"],
  [
    { Kind: "terminating-gateway", Name: "g", Services: [{ Name: "*", Namespace: "*" }] },
    "Wildcard namespace",
  ],
  [{ Kind: "service-resolver", Name: "db", Redirect: { Namespace: "a/b" } }, "Invalid namespace"],
  [
    { Kind: "service-router", Name: "db", Routes: [{ Destination: { Partition: "p" } }] },
    "Invalid partition",
  ],
  [{ Kind: "service-splitter", Name: "db", Splits: [{ Weight: 100, Partition: "p" }] }, "Invalid partition"],
])("%j is refused", (given, message) => {
  expect(nameProblem(normalizeEntry(entryFromJson(given)))).toContain(message);
});

test("a source does not inherit the wildcard namespace", () => {
  const Sources = [{ Name: "web" }, { Name: "*" }, { Name: "*", Namespace: "*" }].map((one) => ({
    ...one,
    Action: "deny",
  }));
  const entry = normalizeEntry(
    entryFromJson({ Kind: "service-intentions", Name: "*", Namespace: "*", Sources }),
  );
  expect(nameProblem(entry) ?? entryProblem(entry)).toBeUndefined();
  expect(qualifiedEntry(entry)).toMatchObject({
    Sources: [
      { Name: "web", Precedence: 3 },
      { Name: "*", Precedence: 2 },
      { Name: "*/*", Precedence: 1 },
    ],
  });
});

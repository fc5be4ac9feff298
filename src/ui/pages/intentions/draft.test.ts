import { expect, test } from "bun:test";
import { toRawIntention } from "../../data/sources/intention.ts";
import {
  denyOthers,
  firstPermission,
  intentionDraftOf,
  intentionRequest,
  matchesAll,
  withNewPermission,
} from "./draft.ts";

const permission = {
  Action: "deny",
  HTTP: {
    PathPrefix: "/admin",
    Methods: ["GET", "PUT"],
    Header: [
      { Name: "x-a", Exact: "*" },
      { Name: "x-b", Present: true, Invert: true },
      { Name: "x-c", Contains: "bot", IgnoreCase: true },
    ],
  },
  JWT: { Providers: [{ Name: "okta" }] },
};
const row = toRawIntention({
  SourceName: "web",
  DestinationName: "db",
  Description: "why",
  Meta: { a: "1" },
  Permissions: [permission, { Action: "allow", HTTP: { PathExact: "/" } }],
  ModifyIndex: 7,
});

test("an unedited intention is written back unchanged, including unknown fields", () => {
  expect(intentionRequest(intentionDraftOf(row), row)).toEqual(row.raw);
});

test("an action replaces the permissions", () => {
  const { Permissions: _, ...rest } = row.raw;
  const draft = { ...intentionDraftOf(row), outcome: "allow" } as const;
  expect(intentionRequest(draft, row)).toEqual({ ...rest, Action: "allow" });
});

test("a permission for any request is written in a form that the servers accept", () => {
  const { Permissions } = intentionRequest({ ...intentionDraftOf(row), permissions: [denyOthers] }, row);
  expect(Permissions).toEqual([{ Action: "deny", HTTP: { PathPrefix: "/" } }]);
});

test.each([{ path: "/a" }, { pathKind: "PathExact" }, { methods: "GET" }, { raw: { JWT: {} } }] as const)(
  "a permission with %j leaves requests unmatched",
  (condition) => {
    expect([firstPermission, { ...firstPermission, ...condition }].map(matchesAll)).toEqual([true, false]);
  },
);

test("a new permission goes ahead of a final denial only", () => {
  const some = { ...denyOthers, methods: "GET" };
  expect(withNewPermission([some, denyOthers])).toEqual([some, firstPermission, denyOthers]);
  expect(withNewPermission([some])).toEqual([some, firstPermission]);
});

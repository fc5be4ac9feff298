import { expect, test } from "bun:test";
import { toRawIntention } from "../../data/sources/intention.ts";
import { intentionDraftOf, intentionRequest } from "./draft.ts";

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
  Permissions: [permission, { Action: "allow" }],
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

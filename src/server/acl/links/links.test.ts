import { expect, mock, test } from "bun:test";
import type { Scope } from "../../../state/store/scope.ts";
import { resolveLinks } from "./links.ts";

const [web, db] = ["11111111-1111-1111-1111-111111111111", "22222222-2222-2222-2222-222222222222"];
const rows = [
  { ID: web, Name: "web" },
  { ID: db, Name: "db" },
];
const scope = {} as Scope;

function countingTable() {
  return {
    get: mock((_: Scope, id: string) => rows.find(({ ID }) => ID === id)),
    named: mock((_: Scope, name: string) => rows.find(({ Name }) => Name === name.toLowerCase())),
  };
}

test("a repeated link is looked up once, and keeps its first position", () => {
  const table = countingTable();
  const links = [
    { ID: "", Name: "db" },
    { ID: web, Name: "db" },
    { ID: "", Name: "DB" },
    { ID: web, Name: "" },
    { ID: "", Name: "web" },
  ];

  expect(resolveLinks(scope, links, { table, what: "policy" })).toEqual([
    { ID: db, Name: "" },
    { ID: web, Name: "" },
  ]);
  expect(table.named).toHaveBeenCalledTimes(2);
  expect(table.get).toHaveBeenCalledTimes(1);
});

test("a name that equals the ID of another link is still looked up", () => {
  const links = [
    { ID: web, Name: "" },
    { ID: "", Name: web },
  ];
  expect(() => resolveLinks(scope, links, { table: countingTable(), what: "policy" })).toThrow(
    `No such ACL policy with name "${web}"`,
  );
});

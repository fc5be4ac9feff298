/** Tests the snapshot commands that read files, with the real state machine. */
import { expect, test } from "bun:test";
import { runFake } from "../cli/testing/fake-host.ts";
import { encodeState, packArchive } from "../client/snapshot/testing/archives.ts";
import { snapshotTools } from "./snapshot-tools.ts";

type Records = Parameters<typeof encodeState>[0];

const key = (Key: string, Value: string, more = {}) =>
  [2, { Key, Value, CreateIndex: 1n, ModifyIndex: 1n, ...more }] as const;
const token = (SecretID: string) => [17, { AccessorID: "accessor", SecretID }] as const;

async function run(line: string, ...snapshots: readonly Records[]) {
  const archives = await Promise.all(snapshots.map((records) => packArchive(encodeState(records))));
  const files = Object.fromEntries(archives.map((archive, at) => ["AB"[at] ?? "", archive]));
  const config = { validate: async () => ({ kind: "invalid", problem: "invalid config key old" }) as const };
  return runFake(line.split(" "), { files, snapshotTools, config });
}

const before: Records = [key("gone", "1"), key("same", "1"), key("value", "old"), token("secret-1")];
const after: Records = [
  key("new", "1"),
  key("same", "1", { ModifyIndex: 7n }),
  key("value", "new"),
  token("secret-2"),
  [99, "secret-3"],
];

test("a diff names items and fields, and exits like diff", async () => {
  const { exit, stdout } = await run("snapshot diff A B", before, after);
  expect(stdout).toMatch(
    /^~ acl-token accessor: SecretID\n- kv gone\n\+ kv new\n~ kv value: Value\n\+ record-99 \w{16}\n$/u,
  );
  expect(exit).toBe(1);
  expect(await run("snapshot diff -prefix=sa A B", before, after)).toMatchObject({ exit: 0, stdout: "" });
  for (const line of ["A missing", "-unknown A A", "-kind=kvs A A", "-format=xml A A", "A A A", "A"]) {
    expect([line, (await run(`snapshot diff ${line}`, before)).exit]).toEqual([line, 2]);
  }
});

test("values and secrets each need their flag, in both formats", async () => {
  const shown = async (flags: string): Promise<string> =>
    (await run(`snapshot diff ${flags} A B`, before, after)).stdout;
  expect(await shown("-format=json")).not.toMatch(/secret-|Before/u);
  expect(await shown("-show-values")).toContain('~ kv value\n    Value: "old" -> "new"\n');
  expect((await shown("-show-values")) + (await shown("-show-values -format=json"))).not.toContain("secret-");
  expect(JSON.parse(await shown("-show-secrets -format=json -kind=acl"))).toEqual({
    OldIndex: 9,
    NewIndex: 9,
    Differences: [
      {
        Kind: "acl-token",
        Key: "accessor",
        Change: "changed",
        Fields: [{ Path: "SecretID", Before: "secret-1", After: "secret-2" }],
      },
    ],
  });
});

test("the upgrade check passes data that it keeps, unless the configuration is invalid", async () => {
  expect(await run("operator upgrade check A", before)).toMatchObject({
    exit: 0,
    stdout: expect.stringContaining("  kv: 3\n"),
  });
  expect(await run("operator upgrade check -config-dir=d A", before)).toMatchObject({
    exit: 1,
    stdout: expect.stringContaining("invalid config key old"),
  });
  expect((await run("operator upgrade check missing")).exit).toBe(2);
});

test("the upgrade check reports unknown records, tenants and fields together", async () => {
  const { exit, stdout } = await run("operator upgrade check A", [
    key("a", "1", { Owner: "x", Blank: "" }),
    key("b", "1", { Namespace: "team" }),
    [99, {}],
  ]);
  expect(stdout.split("\n").slice(2, -2)).toEqual([
    "Refused: records of unknown types: type 99 (1 record)",
    'Refused: data of the Consul Enterprise namespace "team"',
    "Dropped: kv a: Owner",
  ]);
  expect(exit).toBe(1);
});

test("the upgrade check reports a record that the state machine cannot decode", async () => {
  for (const record of [
    [3, { ID: ["x"] }],
    [2, { Key: ["x"] }],
  ] as const) {
    const { exit, stdout } = await run("operator upgrade check -format=json A", [record]);
    expect([exit, JSON.parse(stdout)]).toMatchObject([1, { Safe: false, Refusals: [expect.any(String)] }]);
  }
});

test("a diff compares the links of roles and tokens by ID, not by their copy of the name", async () => {
  const linking = (ID: string, Name: string): Records => [
    [23, { ID: "role", Name: "r", Policies: [{ ID, Name }] }],
    [17, { AccessorID: "token", Policies: [{ ID, Name }], Roles: [{ ID: "role", Name }] }],
  ];
  expect(await run("snapshot diff A B", linking("a", ""), linking("a", "p"))).toMatchObject({
    exit: 0,
    stdout: "",
  });
  expect((await run("snapshot diff A B", linking("a", "p"), linking("b", "p"))).stdout).toBe(
    "~ acl-role role (r): Policies[0].ID\n~ acl-token token: Policies[0].ID\n",
  );
});

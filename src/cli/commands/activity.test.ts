import { expect, test } from "bun:test";
import { runFake } from "../testing/fake-host.ts";

const Time = "2026-01-02T03:04:05.6Z";
const failure = {
  Time,
  Index: 9,
  Kind: "health",
  Node: "n",
  ServiceID: "web-1",
  From: "passing",
  Operation: "critical",
  Output: "503\nmore",
};
const write = {
  Time,
  Index: 8,
  Kind: "key",
  Name: "app/\u001b[2Jpool",
  Operation: "update",
  Author: "alice",
};

test("activity follows the pages up to its limit, and prints no control characters", async () => {
  const queries: URLSearchParams[] = [];
  const headers = {
    "x-proconsul-history": "on",
    "x-proconsul-total-count": "3",
    "x-proconsul-next": "9%2Fa",
  };
  const { stdout, stderr } = await runFake(
    ["activity", "-limit=2", "-kind=key,health", `-since=${Time}`, "a", "b"],
    {
      respond: ({ target }) => {
        queries.push(new URLSearchParams(target.split("?")[1]));
        return { headers, body: JSON.stringify([queries.length === 1 ? failure : write]) };
      },
    },
  );
  expect(stdout.replaceAll(/ +/gu, " ").trimEnd().split("\n").slice(1)).toEqual([
    "2026-01-02T03:04:05Z 9 health web-1 on n passing -> critical - 503",
    "2026-01-02T03:04:05Z 8 key app/ [2Jpool update alice",
  ]);
  expect(stderr).toContain("Showing 2 of 3");
  expect(queries[1]?.getAll("kind")).toEqual(["key", "health"]);
  expect(Object.fromEntries(queries[1] ?? [])).toMatchObject({
    after: "9/a",
    limit: "1",
    search: "a b",
    since: "2026-01-02T03:04:05.600Z",
  });
});

test("activity rejects a time without a unit", async () => {
  expect((await runFake(["activity", "-since=15"])).stderr).toContain('Invalid time "15"');
});

test("only the table hides sequence keys, and it says so", async () => {
  const respond = ({ target }: { readonly target: string }) => ({
    headers: {
      "x-proconsul-history": "on",
      "x-proconsul-total-count": "0",
      "x-proconsul-hidden-count": target.includes("hide-sequence-keys") ? "400" : "0",
    },
    body: "[]",
  });
  expect((await runFake(["activity"], { respond })).stderr).toStartWith("Hiding 400 events of sequence keys");
  expect((await runFake(["activity", "-format=json"], { respond })).stderr).toBe("");
});

test("the table only counts logins, unless -kind names acl", async () => {
  const respond = ({ target }: { readonly target: string }) => ({
    headers: {
      "x-proconsul-history": "on",
      "x-proconsul-total-count": "0",
      "x-proconsul-hidden-logins": target.includes("hide-logins") ? "60" : "0",
    },
    body: "[]",
  });
  const notes = async (...args: string[]) => (await runFake(["activity", ...args], { respond })).stderr;
  expect(await notes()).toStartWith("Hiding 60 logins.");
  expect([await notes("-kind=key,acl"), await notes("-format=json")]).toEqual(["No activity found.\n", ""]);
});

test("activity rejects an option after a word, which would become an exclusion", async () => {
  expect((await runFake(["activity", "payments", "-until=1h"])).stderr).toContain("move -until before them");
  const respond = () => ({ headers: { "x-proconsul-history": "on" }, body: "[]" });
  const { stderr } = await runFake(["activity", "payments", "-cache/", "-STALE"], { respond });
  expect(stderr).toBe("No activity found.\n");
});

test("activity shows the grants that an ACL change added and removed", async () => {
  const policy = (Value: string, ID = Value) => ({ Kind: "policy", Value, ID });
  const ID = "1a2b3c4d-0000-4000-8000-000000000000";
  const token = { Time, Index: 7, Kind: "acl", ACLKind: "token", ID, Name: "ci", Operation: "update" };
  const rules = Array.from({ length: 7 }, (_, at) => ({ Kind: "rule", Value: `r${at}` }));
  const body = JSON.stringify([
    {
      ...token,
      Fields: ["Policies"],
      Before: [policy("a"), policy("b")],
      After: [policy("a2", "a"), policy("c")],
    },
    { ...token, Name: "", Operation: "delete", Cause: "expired", Before: [policy("c")] },
    { ...token, ACLKind: "policy", Operation: "create", Author: "alice", After: rules },
  ]);
  const headers = { "x-proconsul-history": "on", "x-proconsul-total-count": "3" };
  const { stdout } = await runFake(["activity"], { respond: () => ({ headers, body }) });
  expect(stdout.replaceAll(/ +/gu, " ").trimEnd().split("\n").slice(1)).toEqual([
    "2026-01-02T03:04:05Z 7 acl token ci (1a2b3c4d) update - Policies: +policy c, -policy b",
    `2026-01-02T03:04:05Z 7 acl token ${ID} delete - expired: -policy c`,
    "2026-01-02T03:04:05Z 7 acl policy ci create alice +r0, +r1, +r2, +r3, +r4, +r5, …",
  ]);
});

test("activity warns if an older agent omits the grants, and names the permission for ACL events", async () => {
  const warnings = async (rows: readonly object[], more = {}): Promise<string> => {
    const headers = { "x-proconsul-history": "on", "x-proconsul-total-count": `${rows.length}`, ...more };
    const respond = () => ({ headers, body: JSON.stringify(rows) });
    return (await runFake(["activity", "-kind=key,acl", "-token=t"], { respond })).stderr;
  };
  expect(await warnings([{ ...write, Kind: "acl" }])).toContain("omits the grants");
  expect(await warnings([write, { ...write, Kind: "acl", ACLKind: "role" }])).toBe("");
  expect(await warnings([], { "x-consul-results-filtered-by-acls": "true" })).toContain("need acl:read");
});

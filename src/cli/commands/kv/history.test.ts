import { describe, expect, test } from "bun:test";
import { runFake, type FakeWorld } from "../../testing/fake-host.ts";

const version = (Version: number, value: string, more: object = {}): object => ({
  Key: "a",
  Version,
  Operation: "set",
  Size: value.length,
  Value: btoa(value),
  ...more,
});
const versions = [
  version(9, "x\nz", { Time: "2026-01-02T03:04:05.6Z", AccessorID: "08f06787", Author: "anna", Flags: 2 }),
  version(7, "x\ny"),
  version(5, "\xff"),
];
const deleted = (Key: string, Version: number): object => ({
  Key,
  Version,
  Operation: "delete",
  LastVersion: 7,
  Size: 3,
});

/** Replies by the first of `bodies`' names that occurs in the request line. */
function agent(bodies: Readonly<Record<string, unknown>>, recording = "on"): FakeWorld {
  return {
    respond: ({ method, target }) => ({
      headers: { "x-consul-index": "1", ...(recording === "" ? {} : { "x-proconsul-history": recording }) },
      body: JSON.stringify(
        Object.entries(bodies).find(([part]) => `${method} ${target}`.includes(part))?.[1],
      ),
    }),
  };
}

const run = (line: string, world: FakeWorld): ReturnType<typeof runFake> =>
  runFake(["kv", ...line.split(" ")], world);

describe("kv history", () => {
  test("lists the versions, and says if none are recorded", async () => {
    const { stdout, stderr } = await run("history a", agent({ versions }, "off"));
    expect(
      stdout
        .split("\n")
        .slice(0, 3)
        .map((line) => line.split(/ +/u)),
    ).toEqual([
      ["Version", "Operation", "Time", "By", "Size"],
      ["9", "set", "2026-01-02T03:04:05Z", "anna", "3"],
      ["7", "set", "-", "-", "3"],
    ]);
    expect(stderr).toContain("turned off");
  });

  test.each(["a", "-diff a", "-deleted"])(
    "%s prints no control character of an author, even to a pager",
    async (words) => {
      const changes = [version(9, "x", { Author: "ev\u001b[31m\u009bil\nx", LastVersion: 7 })];
      const { stdout } = await run(`history ${words}`, agent({ GET: changes }));
      expect(stdout).toContain("ev [31m il x");
    },
  );

  test("-diff shows lines and flags, and only the sizes of binary values", async () => {
    const { stdout } = await run("history -diff a", agent({ versions }));
    expect(stdout.split("\n\n").slice(0, 2)).toEqual([
      "--- version 7: set\n+++ version 9: set at 2026-01-02T03:04:05Z by anna\nFlags changed from 0 to 2\n@@ -1,2 +1,2 @@\n x\n-y\n+z",
      "--- version 5: set\n+++ version 7: set\nBinary values differ (1 and 3 bytes)",
    ]);
    expect((await run("history -diff -version=9 -to=7 a", agent({ versions }))).stdout).toEndWith("-z\n+y\n");
    expect((await run("history -diff -version=8 a", agent({ versions }))).stderr).toContain("no version 8");
  });

  test("a value that was not kept is never shown as an empty one", async () => {
    const listed = [versions[0], version(7, "", { ValueOmitted: true })];
    const world = agent({ values: [versions[0]], versions: listed, "version=7": [] }, "changes");
    expect((await run("history a", world)).stdout).toMatch(/^7 .* not kept$/mu);
    expect((await run("history -diff a", world)).stdout).not.toContain("+x");
    for (const line of ["history -version=7 a", "history -diff -version=7 a"]) {
      expect(await run(line, world)).toMatchObject({
        exit: 1,
        stderr: expect.stringContaining("was not kept"),
      });
    }
  });

  test("does not deny earlier values that are still stored", async () => {
    const notice = async (...earlier: readonly object[]): Promise<string> =>
      (await run("history a", agent({ versions: [versions[0], ...earlier] }, "changes"))).stderr;
    const bare = [version(8, "", { Deleted: true }), version(7, "", { ValueOmitted: true })];
    expect(await notice(...bare)).toContain("are not kept");
    expect(await notice(...bare, version(5, "old"))).toContain('still stored, and "kv purge"');
    expect((await run("history a", agent({ versions }))).stderr).toBe("");
  });

  test("-version prints the value, but never the current one from an agent without history", async () => {
    const bodies = { "version=7": [versions[1]] };
    expect((await run("history -version=7 a", agent(bodies))).stdout).toBe("x\ny\n");
    const { exit, stdout, stderr } = await run("history -version=7 a", agent(bodies, ""));
    expect([exit, stdout, stderr]).toEqual([1, "", expect.stringContaining("does not support key history")]);
  });
});

describe("kv revert", () => {
  const current = [{ Key: "a", ModifyIndex: 11 }];

  test("restores the previous version with check-and-set", async () => {
    const { stdout, sent } = await run("revert a", agent({ PUT: true, versions, GET: current }));
    expect(stdout).toBe("Success! Reverted a to version 7\n");
    expect(sent.at(-1)?.target).toBe("/v1/kv-history/revert?cas=11&key=a&version=7");
  });

  test("fails if the key has changed, or has no earlier version", async () => {
    const changed = await run("revert -version=5 a", agent({ PUT: false, versions, GET: current }));
    expect([changed.exit, changed.stderr]).toEqual([1, "Error! Did not revert a: CAS failed\n"]);
    const only = await run("revert a", agent({ versions: [versions[0]], GET: current }));
    expect([only.exit, only.stderr]).toEqual([1, "Error! Key a has no earlier version\n"]);
  });

  test.each([
    [{ Missing: 3 }, "no value for 3 of the 4 deleted keys"],
    [{ MayBeIncomplete: true }, "may have removed further keys"],
  ])("-deleted restores what it can of a deletion with %j, and fails", async (gap, text) => {
    const bodies = { PUT: true, deleted: [{ ...deleted("a", 20), ...gap }], "version=7": [versions[1]] };
    const { exit, stdout, stderr } = await run("revert -deleted", agent(bodies));
    expect([exit, stdout]).toEqual([1, "Restored: a\n"]);
    expect(stderr).toContain(text);
  });

  test.each([
    ["on", false],
    ["changes", true],
  ])("-deleted advises a rule only if none keeps the values: %s", async (recording, isAdvised) => {
    const bodies = { PUT: true, deleted: [{ ...deleted("a", 20), Missing: 3 }], "version=7": [versions[1]] };
    const { stderr } = await run("revert -deleted", agent(bodies, recording));
    expect([stderr.includes("from a backup"), stderr.includes("kv keep")]).toEqual([true, isAdvised]);
  });

  test.each([
    [[deleted("a", 20)], "Restored: a\n"],
    [[], ""],
  ])("-deleted fails if ACLs hide deleted keys beside %j", async (keys, restored) => {
    const { respond } = agent({ PUT: true, deleted: keys, "version=7": [versions[1]] });
    const headers = { "x-proconsul-history": "on", "x-consul-results-filtered-by-acls": "true" };
    const { exit, stdout, stderr } = await run("revert -deleted", {
      respond: async (request) => ({ ...(await respond?.(request)), headers }),
    });
    expect([exit, stdout]).toEqual([1, restored]);
    expect(stderr).toContain("ACLs hide some deleted keys");
  });

  test("-deleted names the keys without a value, and restores no earlier deletion instead", async () => {
    const keys = [{ ...deleted("a", 20), ValueOmitted: true }, deleted("b", 10)];
    const { exit, stderr, sent } = await run("revert -deleted", agent({ deleted: keys }));
    expect([exit, sent.length]).toEqual([1, 1]);
    expect(stderr).toStartWith("Did not restore a: its value was not kept\n");
  });

  test("-deleted creates only the keys of the latest deletion", async () => {
    const bodies = { PUT: true, deleted: [deleted("a", 20), deleted("b", 10)], "version=7": [versions[1]] };
    const { stdout, sent } = await run("revert -deleted", agent(bodies));
    expect(stdout).toBe("Restored: a\n");
    expect(sent.filter(({ method }) => method === "PUT")).toMatchObject([
      { target: "/v1/kv/a?cas=0", body: "x\ny" },
    ]);
  });

  test("-deleted leaves expired and locked keys alone, and keeps a TTL", async () => {
    const keys = [
      { ...deleted("a", 20), ExpiresAt: "2999-01-01T00:00:00Z" },
      { ...deleted("b", 20), ExpiresAt: "1969-01-01T00:00:00Z" },
      { ...deleted("c", 20), Session: "s" },
      { ...deleted("d", 30), Operation: "expire" },
      { ...deleted("e", 40), Operation: "session" },
    ];
    const { stdout, stderr, sent } = await run(
      "revert -deleted",
      agent({ PUT: true, deleted: keys, "version=7": [versions[1]] }),
    );
    expect([stdout, stderr]).toEqual([
      "Restored: a\n",
      "Skipped b: its TTL has passed\nSkipped c: a session held it\n",
    ]);
    expect(sent.filter(({ method }) => method === "PUT").map(({ target }) => target)).toEqual([
      expect.stringMatching(/^\/v1\/kv\/a\?.*ttl=\d+ms/u),
    ]);
  });

  test("-deleted restores a key that a path cannot name, reports a refused one, and goes on", async () => {
    const keys = ["a", "denied", "x\ty"].map((key) => deleted(key, 20));
    const { respond: response } = agent({ PUT: true, deleted: keys, "version=7": [versions[1]] });
    const { exit, stdout, stderr } = await run("revert -deleted", {
      respond: (request) => {
        if (request.target.startsWith("/v1/kv/x%09y")) return { status: 400, body: "" };
        if (request.target.startsWith("/v1/kv/denied")) return { status: 403, body: "Permission denied" };
        return response?.(request) ?? {};
      },
    });
    expect([exit, stdout]).toEqual([1, "Restored: a\nRestored: x\ty\n"]);
    expect(stderr).toMatch(/^Did not restore denied: .*Permission denied/u);
  });

  test("-deleted reports a dead letter that an older server cannot store, and goes on", async () => {
    const item = "q/00000000000000070000";
    const keys = [{ ...deleted(item, 20), Item: { State: "dead", Attempts: 1 } }, deleted("z", 20)];
    const { respond: response } = agent({ PUT: true, deleted: keys, "version=7": [versions[1]] });
    const { exit, stdout, stderr } = await run("revert -deleted", {
      respond: (request) =>
        request.target.startsWith("/v1/txn")
          ? { status: 501, body: "Restoring a queue item" }
          : (response?.(request) ?? {}),
    });
    expect([exit, stdout]).toEqual([1, "Restored: z\n"]);
    expect(stderr).toStartWith(`Did not restore ${item}: Unexpected response code: 501`);
  });
});

const withRules = agent({
  GET: {
    Rules: [
      { Prefix: "", MaxVersions: 0, MaxAge: "0s", MaxBytes: 0, ListsChanges: true },
      { Prefix: "app/", MaxVersions: 50, MaxAge: "2160h0m0s", MaxBytes: 9000 },
      { Prefix: "app/s/", MaxVersions: 0, MaxAge: "1h0m0s", MaxBytes: 0, ListsChanges: true },
    ],
  },
  PUT: true,
});

test.each([
  ["app/", { MaxVersions: 50, MaxAge: "2160h0m0s", MaxBytes: 9000 }],
  ["-max-age=1s app/", { MaxVersions: 50, MaxAge: "1000000000ns", MaxBytes: 9000 }],
  ["-versions=60 app/", { MaxVersions: 60, MaxAge: "2160h0m0s", MaxBytes: 9000 }],
  ["-versions=60 app/x/", { MaxVersions: 60, MaxAge: "2160h0m0s" }],
  ["-versions=0 app/", { MaxVersions: 0 }],
  ["-versions=0 app/s/", { MaxVersions: 0, MaxAge: "1h0m0s", MaxBytes: 0 }],
  ["app/s/", { MaxVersions: 10 }],
  ["other/", { MaxVersions: 10 }],
])("kv keep %s leaves the other limits of kept values alone", async (line, limits) => {
  const { sent } = await run(`keep ${line}`, withRules);
  const rule = { Prefix: line.split(" ").at(-1), ListsChanges: limits.MaxVersions === 0, ...limits };
  expect(JSON.parse(sent[1]?.body ?? "")).toEqual(rule);
});

test("kv keep names the longer rules that it does not affect", async () => {
  const exceptions = async (line: string): Promise<readonly string[]> =>
    (await run(line, withRules)).stdout.trimEnd().split("\n").slice(1);
  expect(await exceptions("keep -versions=0 a")).toEqual([
    'Except under "app/", whose own rule keeps 50 values',
  ]);
  expect(await exceptions("keep -versions=5 app/")).toEqual([
    'Except under "app/s/", whose own rule keeps changes only',
  ]);
});

test.each([
  ["keep", "GET"],
  ["keep a/", "GET"],
  ["keep a/", "PUT"],
])("kv %s says to upgrade an agent that lacks its %s", async (line, lacked) => {
  const { exit, stderr } = await run(line, {
    respond: (request) =>
      request.method === lacked
        ? { status: 404, body: "Invalid URL path" }
        : (withRules.respond?.(request) ?? {}),
  });
  expect([exit, stderr]).toEqual([1, expect.stringContaining("Upgrade it")]);
});

test("kv keep changes all keys only for an empty argument", async () => {
  const forgotten = await run("keep -versions=5", agent({ PUT: true }));
  expect([forgotten.exit, forgotten.sent]).toEqual([1, []]);
  const { sent } = await runFake(["kv", "keep", "-versions=5", ""], withRules);
  expect(JSON.parse(sent[1]?.body ?? "")).toEqual({ Prefix: "", MaxVersions: 5, ListsChanges: false });
});

test("kv get of a range succeeds if a key changes between its pages, unless it asks for an index", async () => {
  const pairs = ["a", "b", "c", "\uFFFD", "\u{1F600}", "\u{1F601}"].map((Key) => ({ Key, Value: btoa("v") }));
  const world: FakeWorld = {
    respond: ({ target }) => {
      if (target.includes("after=")) return { status: 410, body: "Index is out of reach" };
      const paging = target.includes("at=") ? { "x-proconsul-at": "5", "x-proconsul-next": "b" } : {};
      return { headers: { "x-consul-index": "5", ...paging }, body: JSON.stringify(pairs) };
    },
  };
  const range = "get -recurse -start=b -end=\u{1F601} -reverse";
  expect((await run(range, world)).stdout).toBe("\u{1F600}:v\n\uFFFD:v\nc:v\nb:v\n");
  expect((await run(`${range} -limit=2`, world)).stdout).toBe("\u{1F600}:v\n\uFFFD:v\n");
  expect((await run(`${range} -at=5`, world)).exit).toBe(1);
});

test("kv purge names a key, or a prefix with -recurse", async () => {
  const target = async (line: string): Promise<unknown> =>
    (await run(line, agent({ PUT: true }))).sent[0]?.target;
  expect(await target("purge a")).toBe("/v1/kv-history/purge?key=a");
  expect(await target("purge -recurse")).toBe("/v1/kv-history/purge?key=&recurse=");
  expect(await target("purge")).toBeUndefined();
});

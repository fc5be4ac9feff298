import { describe, expect, test } from "bun:test";
import { deregisterCommand } from "../../fsm/catalog/catalog-commands.ts";
import { propose } from "../../fsm/propose.ts";
import { silentLog } from "../../lib/log.ts";
import { settled } from "../../lib/testing/manual-clock.ts";
import { removeExpired } from "../../server/kv/kv-expiry.ts";
import { kvHistoryTrim } from "../../server/kv/kv-history-trim.ts";
import { testPool, testServer } from "../../server/testing/kit.ts";
import { ensureNode } from "../../state/testing/at-once.ts";
import { proconsulFeatureTag } from "../../wire/gossip/agent-tags.ts";
import { DeregisterRequest, Node } from "../../wire/structs/catalog.ts";
import type { Answer } from "../testing/in-process.ts";
import { HttpWorld } from "../testing/world.ts";
import { kvs, kvHistoryLog } from "../../state/kv/tables.ts";

interface Row {
  readonly Key: string;
  readonly Version: number;
  readonly LastVersion: number;
  readonly Operation: string;
  readonly Time?: string;
  readonly AccessorID?: string;
  readonly Value?: string;
}

class World extends HttpWorld {
  async put(key: string, ...values: readonly string[]): Promise<void> {
    for (const value of values) expect((await this.send(`PUT kv/${key}`, value)).text).toBe("true");
  }

  async rows(target: string, token = ""): Promise<readonly Row[]> {
    const { status, text } = await this.send(`GET kv/${target}`, "", token);
    return status === 404 ? [] : (JSON.parse(text) as Row[]);
  }

  /** Returns "operation value" for each version, newest first. */
  async history(key: string): Promise<readonly string[]> {
    const rows = await this.rows(`${key}?versions&values`);
    return rows.map(({ Operation, Value = "" }) => `${Operation} ${atob(Value)}`.trim());
  }

  async session(Behavior: string): Promise<string> {
    ensureNode(this.store, 1, Node.make({ Node: "n", Address: "127.0.0.1" }));
    const { text } = await this.send("PUT session/create", { Behavior, NodeChecks: [], LockDelay: "0s" });
    return (JSON.parse(text) as { ID: string }).ID;
  }
}

const set = (Key: string, value: string): object => ({ KV: { Verb: "set", Key, Value: btoa(value) } });
const allowing = (prefix: string, policy: string): string =>
  `key_prefix "${prefix}" { policy = "${policy}" }`;

describe("recording", () => {
  test("a version has its index, time, accessor and size, and no token secret", async () => {
    const world = new World();
    await world.put("a", "one");
    world.clock.advance(1500);
    await world.send("PUT kv/a?flags=7", "three", allowing("", "write"));
    const { text, headers } = await world.send("GET kv/a?versions");
    const same = { Key: "a", Operation: "set", Deleted: false };
    expect(JSON.parse(text)).toEqual([
      { ...same, Version: 2, Time: "2023-11-14T22:13:22.5Z", AccessorID: "accessor", Flags: 7, Size: 5 },
      { ...same, Version: 1, Time: "2023-11-14T22:13:21Z", Flags: 0, Size: 3 },
    ]);
    expect(headers).toMatchObject({ "X-Proconsul-History": "on", "X-Consul-Index": "2" });
    expect((await world.send("GET kv/a?version=1&raw")).text).toBe("one");
    expect((await world.send("GET kv/a?version=9")).status).toBe(404);
    expect(Buffer.concat([...(await world.context.consensus.snapshot()).state]).includes("key_prefix")).toBe(
      false,
    );
  });

  test("every kind of write counts, and those that change nothing do not", async () => {
    const world = new World();
    await world.put("a", "1", "1");
    await world.put("a?cas=1", "2");
    await world.send("PUT kv/a?cas=1", "stale");
    await world.send("DELETE kv/a");
    await world.send("PUT txn", [set("a", "hidden"), { KV: { Verb: "delete", Key: "a" } }, set("a", "3")]);
    await world.send("PUT txn", [set("a", "rolled back"), { KV: { Verb: "get", Key: "none" } }]);
    await world.send("DELETE kv/?recurse");
    await world.put("a?ttl=1s", "4");
    await world.put("a?ttl=2s", "4");
    for (const entry of kvs.scan(world.store).valuesWithPrefix("a")) {
      await removeExpired(world.context, entry);
    }
    expect(await world.history("a")).toEqual([
      "expire",
      "set 4",
      "delete",
      "set 3",
      "delete",
      "set 2",
      "set 1",
    ]);
  });

  test("locks make a version only with a new value, and a session's end deletes with one", async () => {
    const world = new World();
    const id = await world.session("delete");
    await world.put("a", "1");
    await world.put(`a?acquire=${id}`, "1");
    await world.put(`a?release=${id}`, "1");
    await world.put(`a?acquire=${id}`, "2");
    await world.send(`PUT session/destroy/${id}`, "", 'session "n" { policy = "write" }');
    expect(await world.history("a")).toEqual(["session", "set 2", "set 1"]);
    expect((await world.rows("a?versions"))[0]?.AccessorID).toBe("accessor");
  });

  test("the leader dates a deletion that a catalog change caused", async () => {
    const world = new World();
    const trim = kvHistoryTrim(world.context, silentLog);
    trim.start();
    await world.put(`a?acquire=${await world.session("delete")}`, "1");
    world.clock.advance(5000);
    await propose(world.context.consensus, deregisterCommand, DeregisterRequest.make({ Node: "n" }));
    await settled();
    trim.stop();
    expect(await world.rows("?deleted")).toMatchObject([
      { Operation: "session", Time: "2023-11-14T22:13:26Z" },
    ]);
  });

  test("a blocking read wakes on a write and on a purge", async () => {
    const world = new World();
    await world.put("a", "1");
    const first = world.rows("a?versions&index=1");
    await world.put("a", "2");
    expect(await first).toHaveLength(2);
    const second = world.rows("a?versions&index=2");
    await world.send("PUT kv-history/purge?key=a");
    expect(await second).toHaveLength(1);
  });

  test("a Consul server among the Raft peers discards the history until it leaves", async () => {
    const world = new World();
    await world.put("a", "1", "2");
    const self = testPool.localMember();
    const { [proconsulFeatureTag]: _, ...tags } = self.tags;
    const id = "33333333-0000-4000-8000-000000000003";
    world.members.push({ ...self, name: "consul", tags: { ...tags, id } });
    world.clock.advance(1000);
    await world.put("a", "3");
    expect(await world.history("a")).toHaveLength(3);
    await world.context.consensus.addServer({ ...testServer, id });
    world.clock.advance(1000);
    await world.put("a", "4");
    expect(await world.history("a")).toEqual(["set 4"]);
    expect((await world.send("GET kv/a?versions")).headers["X-Proconsul-History"]).toBe("mixed-cluster");
    await world.context.consensus.removeServer(id);
    world.clock.advance(1000);
    await world.put("a", "5");
    expect(await world.history("a")).toEqual(["set 5", "set 4"]);
  });

  test.each(["a write", "the leader"])(
    "%s discards the history with one warning, once the peer is known to be older",
    async (by) => {
      const world = new World();
      const trim = kvHistoryTrim(world.context, silentLog);
      if (by === "the leader") trim.start();
      await world.context.consensus.addServer({ ...testServer, id: "late" });
      await world.put("a", "1", "2");
      await world.clock.pass(60_000);
      expect(await world.history("a")).toHaveLength(2);
      const self = testPool.localMember();
      world.members.push({
        ...self,
        name: "earlier",
        tags: { ...self.tags, id: "late", [proconsulFeatureTag]: "2" },
      });
      await world.clock.pass(60_000);
      if (by === "a write") await world.put("b", "1", "2");
      trim.stop();
      expect(await world.history("a")).toEqual(["set 2"]);
      expect(world.warnings).toEqual(["discarding the key history, because a Raft peer does not keep it"]);
    },
  );
});

describe("revert and purge", () => {
  test("revert restores value and flags, checks the index, and repeats a deletion", async () => {
    const world = new World();
    await world.put("a//b?flags=3", "1");
    await world.send("DELETE kv/a//b");
    const revert = (query: string): Promise<Answer> =>
      world.send(`PUT kv-history/revert?key=a%2F/b&${query}`);
    expect((await revert("version=1&cas=1")).text).toBe("false");
    expect((await revert("version=1&cas=0")).text).toBe("true");
    expect(await world.rows("a//b")).toMatchObject([{ Value: btoa("1"), Flags: 3 }]);
    expect((await revert("version=2&cas=0")).text).toBe("false");
    expect((await revert("version=2")).text).toBe("true");
    expect(await world.history("a//b")).toEqual(["revert", "revert 1", "delete", "set 1"]);
    expect(await revert("version=99")).toMatchObject({
      status: 404,
      text: 'Version not found: key "a//b" has no version 99',
    });
  });

  test("deleted keys are listed in pages, with the version to restore", async () => {
    const world = new World();
    for (const key of ["d/b", "d/a", "d/back", "e"]) await world.put(key, key);
    await world.send("DELETE kv/?recurse");
    await world.put("d/back", "again");
    const { text, headers } = await world.send("GET kv/d/?deleted&limit=1");
    expect(JSON.parse(text)).toMatchObject([{ Key: "d/a", Version: 5, LastVersion: 2, Size: 3 }]);
    expect(headers).toMatchObject({ "X-Proconsul-Next": "d%2Fa", "X-Proconsul-Total-Count": "2" });
    expect(await world.rows("d/?deleted&after=d%2Fa")).toMatchObject([{ Key: "d/b" }]);
  });

  test("both reads report the last purge, also for a key without versions", async () => {
    const world = new World();
    const purgeIndexes = (): Promise<unknown[]> =>
      Promise.all(
        ["a?versions", "none?versions", "?deleted"].map(
          async (target) => (await world.send(`GET kv/${target}`)).headers["X-Proconsul-Purge-Index"],
        ),
      );
    await world.put("a", "one");
    expect(await purgeIndexes()).toEqual([undefined, undefined, undefined]);
    await world.send("PUT kv-history/purge?key=other");
    await world.put("a", "two");
    expect(await purgeIndexes()).toEqual(["2", "2", "2"]);
  });

  test("purge removes old values from reads and snapshots, and leaves other keys", async () => {
    const world = new World();
    await world.put("s/a", "leaked", "new");
    await world.put("s/ab", "leaked");
    await world.send("DELETE kv/s/ab");
    await world.put("t", "1", "2");
    await world.send("PUT kv-history/purge?key=s/a");
    expect([await world.history("s/a"), await world.history("s/ab")]).toEqual([
      ["set new"],
      ["delete", "set leaked"],
    ]);
    await world.send("PUT kv-history/purge?key=s/&recurse");
    expect(await world.rows("?deleted")).toEqual([]);
    expect(await world.history("t")).toHaveLength(2);
    expect(Buffer.concat([...(await world.context.consensus.snapshot()).state]).includes("leaked")).toBe(
      false,
    );
  });

  test.each([
    "GET kv/?versions",
    "GET kv/a?version=0",
    "GET kv/a?versions&recurse",
    "PUT kv-history/revert?key=a",
    "PUT kv-history/revert?key=a&version=1&cas=x",
    "PUT kv-history/purge?recurse",
    "PUT kv-history/purge?key=",
  ])("%s is a bad request", async (line) => {
    expect((await new World().send(line)).status).toBe(400);
  });
});

test("history needs the permissions of the key", async () => {
  const world = new World();
  for (const key of ["a/open", "a/secret"]) await world.put(key, "1");
  await world.send("DELETE kv/a/?recurse");
  const status = async (line: string, token: string): Promise<number> =>
    (await world.send(line, "", token)).status;
  const but = (policy: string): string => `${allowing("a/", policy)} key "a/secret" { policy = "deny" }`;
  expect(await status("GET kv/a/open?versions", but("read"))).toBe(200);
  expect(await status("GET kv/a/secret?versions", but("write"))).toBe(403);
  expect(await status("GET kv/a/secret?version=2&raw", but("write"))).toBe(403);
  expect(await status("GET kv/a/?deleted", but("read"))).toBe(403);
  expect(await world.rows("a/?deleted", but("list"))).toMatchObject([{ Key: "a/open" }]);
  expect(await status("PUT kv-history/revert?key=a/open&version=1", but("list"))).toBe(403);
  expect(await status("PUT kv-history/revert?key=a/secret&version=99", but("write"))).toBe(403);
  expect(await status("PUT kv-history/revert?key=a/open&version=1", but("write"))).toBe(200);
  expect(await status("PUT kv-history/purge?key=a/open", but("list"))).toBe(403);
  expect(await status("PUT kv-history/purge?key=a/&recurse", but("write"))).toBe(403);
  expect(await status("PUT kv-history/purge?key=a/open", but("write"))).toBe(200);
});

describe("limits", () => {
  test("the longest prefix decides, omitted fields get defaults, and a change applies at once", async () => {
    const world = new World();
    for (const key of ["a/off/k", "a/k", "b"]) await world.put(key, "secret of " + key, "2", "3");
    const Rules = [
      { Prefix: "a/", MaxVersions: 1 },
      { prefix: "a/off/", maxversions: 0 },
    ];
    expect((await world.send("PUT kv-history/limits", { Rules })).text).toBe("true");
    await world.put("a/off/k", "4");
    expect(await world.history("a/off/k")).toEqual(["set 4"]);
    expect((await world.send("GET kv/a/off/k?versions")).headers["X-Proconsul-History"]).toBe("off");
    expect(await world.history("a/k")).toEqual(["set 3", "set 2"]);
    expect(await world.history("b")).toHaveLength(3);
    expect(Buffer.concat([...(await world.context.consensus.snapshot()).state]).includes("of a/off")).toBe(
      false,
    );
    const defaults = { MaxAge: "720h0m0s", MaxBytes: 0 };
    expect(JSON.parse((await world.send("GET kv-history/limits")).text)).toEqual({
      MaxTotalBytes: 16 << 20,
      Rules: [
        { Prefix: "", MaxVersions: 0, ListsChanges: true, ...defaults },
        { Prefix: "a/", MaxVersions: 1, ...defaults },
        { Prefix: "a/off/", MaxVersions: 0, ...defaults },
      ],
    });
  });

  test("the keys of a rule share its bytes", async () => {
    const world = new World();
    await world.send("PUT kv-history/limits", {
      Rules: [{ Prefix: "" }, { Prefix: "a/", MaxBytes: 25_000 }],
    });
    await world.put("a/old", "1", "2");
    await world.put("b", "1", "2");
    await world.put("a/big", ...["1", "2", "3", "4"].map((digit) => digit.repeat(10_000)));
    const lengths = await Promise.all(
      ["a/old", "b", "a/big"].map(async (key) => (await world.history(key)).length),
    );
    expect(lengths).toEqual([1, 2, 3]);
  });

  test("a value expires by the time since it was replaced, without further writes", async () => {
    const world = new World();
    const trim = kvHistoryTrim(world.context, silentLog);
    trim.start();
    await world.send("PUT kv-history/limits", { Rules: [{ MaxAge: "2m" }] });
    await world.put("a", "old");
    await world.clock.pass(240_000);
    await world.put("a", "new");
    await world.clock.pass(60_000);
    expect(await world.history("a")).toEqual(["set new", "set old"]);
    await world.clock.pass(180_000);
    trim.stop();
    expect(await world.history("a")).toEqual(["set new"]);
    expect(kvHistoryLog.read(world.store).bytes).toBe(0);
  });

  test.each([
    [{ Rules: [{ Prefix: "a", MaxVersion: 0 }] }, 'unknown field "MaxVersion"'],
    [{ Rules: [{ Prefix: "a" }, { Prefix: "a" }] }, "has two rules"],
    [{ Rules: [{ MaxAge: "-1h" }] }, "must not be negative"],
    [{ Rules: [{ MaxAge: "soon" }] }, "soon"],
    [{ Rules: [{ MaxVersions: 1001 }] }, "at most 1000"],
    [{ Rules: [null] }, "Invalid key history limits"],
    [{ MaxTotalBytes: 0 }, "must be between"],
    ["[", "Invalid key history limits"],
  ])("%j is rejected", async (body, cause) => {
    const { status, text } = await new World().send("PUT kv-history/limits", body);
    expect([status, text]).toEqual([400, expect.stringContaining(cause)]);
  });
});

test("writes that would ignore ?ttl refuse it", async () => {
  const world = new World();
  await world.put("a", "1", "2");
  expect((await world.send("PUT txn?ttl=1h", [set("a", "3")])).status).toBe(400);
  expect((await world.send("PUT kv-history/revert?key=a&version=1&ttl=1h")).status).toBe(400);
  expect(await world.history("a")).toEqual(["set 2", "set 1"]);
});

test("pages of deleted keys are in key order, and show each key's lock and expiry", async () => {
  const world = new World();
  const keys = Array.from({ length: 50 }, (_, at) => `k${(at * 37) % 50}`);
  const Session = await world.session("release");
  await world.put(`held?acquire=${Session}&ttl=1h`, "v");
  for (const key of keys) await world.put(key, "v");
  for (const key of ["held", ...keys]) await world.send(`DELETE kv/${key}`);
  expect(await world.rows("held?deleted")).toMatchObject([{ Session, ExpiresAt: expect.any(String) }]);
  const listed: string[] = [];
  for (let page = 0; page < 17; page += 1) {
    listed.push(
      ...(await world.rows(`k?deleted&limit=3&after=${listed.at(-1) ?? ""}`)).map(({ Key }) => Key),
    );
  }
  expect(listed).toEqual(keys.toSorted());
});

test("a purge compacts the journal only beside a server that always does", async () => {
  const world = new World();
  await world.put("a", ...Array.from({ length: 30 }, (_, at) => String(at)));
  const { bytes } = kvHistoryLog.read(world.store);
  await world.send("PUT kv-history/purge?key=none");
  expect(kvHistoryLog.read(world.store).bytes).toBe(bytes);
  const self = testPool.localMember();
  world.members.push({ ...self, name: "old", tags: { ...self.tags, [proconsulFeatureTag]: "4" } });
  await world.send("PUT kv-history/purge?key=none");
  expect(kvHistoryLog.read(world.store).bytes).toBeLessThan(bytes);
});

import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { testPool } from "../../server/testing/kit.ts";
import { ensureNode } from "../../state/testing/at-once.ts";
import { proconsulFeatureTag } from "../../wire/gossip/agent-tags.ts";
import { Node } from "../../wire/structs/catalog.ts";
import { HttpWorld } from "../testing/world.ts";

interface Row {
  readonly Key: string;
}

class World extends HttpWorld {
  async put(...keys: readonly string[]): Promise<void> {
    for (const key of keys) expect((await this.send(`PUT kv/${key}`, key)).text).toBe("true");
  }

  async latest(): Promise<string> {
    return (await this.send("GET kv/?keys&at=latest&limit=1")).headers["X-Proconsul-At"] ?? "";
  }

  /** Returns the parsed body, or the status and text of a refusal. */
  async read(target: string, token = ""): Promise<unknown> {
    const { status, text } = await this.send(`GET kv/${target}`, "", token);
    return status === 200 ? JSON.parse(text) : `${status} ${text}`;
  }

  async session(): Promise<string> {
    ensureNode(this.store, 1, Node.make({ Node: "n", Address: "127.0.0.1" }));
    const { text } = await this.send("PUT session/create", { NodeChecks: [], LockDelay: "0s" });
    return (JSON.parse(text) as { ID: string }).ID;
  }

  async limit(limits: object): Promise<void> {
    expect((await this.send("PUT kv-history/limits", limits)).text).toBe("true");
  }
}

const lacks = (key: string, at: string): string =>
  `410 Index is out of reach: the history lacks "${key}" at index ${at}`;

describe("pages at an index, against a copy of the whole list", () => {
  const names = ["a", "a/", "a/1", "a/2", "a/b/1", "a/b/2", "a0", "b/1", "b/2", "c"];
  const key = fc.constantFrom(...names);
  const op = fc.record({
    Verb: fc.constantFrom("set", "set", "set", "lock", "unlock", "delete", "delete-tree"),
    Key: key,
    Value: fc.constantFrom("eA==", "eQ=="),
  });
  const loss = fc.constantFrom("purge a/", "purge b/1", "off a/b/", "on", "restore");
  const query = fc.record({
    prefix: fc.constantFrom("", "a", "a/"),
    start: fc.oneof(fc.constant(""), key),
    end: fc.oneof(fc.constant(""), key),
    reverse: fc.boolean(),
    shape: fc.constantFrom("recurse", "keys", "keys&separator=/"),
    limit: fc.integer({ min: 1, max: 4 }),
  });
  type Query = typeof query extends fc.Arbitrary<infer Value> ? Value : never;
  type Step = string | readonly object[];

  function expected(all: readonly Row[], { prefix, start, end, reverse, shape }: Query): unknown[] {
    const rows = all.filter(({ Key }) => Key.startsWith(prefix) && Key >= start && (end === "" || Key < end));
    if (reverse) rows.reverse();
    if (shape === "recurse") return rows;
    const folderOf = ({ Key }: Row): string => Key.slice(0, Key.indexOf("/", prefix.length) + 1) || Key;
    return [...new Set(rows.map((row) => (shape === "keys" ? row.Key : folderOf(row))))];
  }

  async function perform(world: World, Session: string, step: Step): Promise<void> {
    if (typeof step !== "string") {
      await world.send(
        "PUT txn",
        step.map((one) => ({ KV: { ...one, Session } })),
      );
      return;
    }
    const [verb, Prefix = ""] = step.split(" ");
    const { consensus } = world.context;
    if (verb === "purge") await world.send(`PUT kv-history/purge?recurse&key=${Prefix}`);
    else if (verb === "restore") await consensus.restore((await consensus.snapshot()).state);
    else await world.limit({ Rules: verb === "off" ? [{ Prefix, MaxVersions: 0 }] : [] });
  }

  /** Reads all pages, with one step after each. Returns false if one was refused. */
  async function check(before: readonly Step[], meanwhile: readonly Step[], one: Query): Promise<boolean> {
    const world = new World();
    const session = await world.session();
    await world.put("c");
    for (const step of before) await perform(world, session, step);
    const all = await world.read("?recurse");
    const at = await world.latest();
    const steps = [...meanwhile];
    for (const step of steps.splice(0, steps.length / 2)) await perform(world, session, step);
    const range = `start=${one.start}&end=${one.end}${one.reverse ? "&reverse" : ""}&limit=${one.limit}`;
    const rows: unknown[] = [];
    const wanted = expected(Array.isArray(all) ? all : [], one);
    for (let after: string | undefined = ""; after !== undefined;) {
      const { status, text, headers } = await world.send(
        `GET kv/${one.prefix}?${one.shape}&${range}&at=${at}&after=${after}`,
      );
      if (status === 410) return false;
      const page = JSON.parse(text) as unknown[];
      expect(page).toEqual(wanted.slice(rows.length, rows.length + one.limit));
      rows.push(...page);
      after = headers["X-Proconsul-Next"];
      expect(after !== undefined).toBe(rows.length < wanted.length);
      await perform(world, session, steps.shift() ?? []);
    }
    return true;
  }

  const txn = fc.array(op, { minLength: 1, maxLength: 3 });
  const writes = fc.array(txn, { minLength: 6, maxLength: 20 });

  test("are exact while the history is complete", async () => {
    const property = fc.property(writes, writes, query, check);
    await fc.assert(property, { numRuns: 150 });
  });

  test("are exact or refused when it has gaps", async () => {
    const steps = fc.array(fc.oneof({ arbitrary: txn, weight: 5 }, loss), { minLength: 6, maxLength: 20 });
    const property = fc.property(
      steps,
      steps,
      query,
      async (before, between, one) => void (await check(before, between, one)),
    );
    await fc.assert(property, { numRuns: 250 });
  });
});

describe("the reach of an index", () => {
  test("ends only for the pages whose versions are gone", async () => {
    const world = new World();
    await world.limit({ Rules: [{ Prefix: "" }, { Prefix: "off/", MaxVersions: 0 }] });
    await world.put("app/1", "app/2", "off/1", "off/2");
    const at = await world.latest();
    await world.send("PUT kv/off/2", "changed");
    await world.send("DELETE kv/app/2");
    await world.put("off/0");
    expect((await world.send(`GET kv/app/2?raw&at=${at}`)).text).toBe("app/2");
    expect(await world.read(`off/0?at=${at}`)).toBe("404 ");
    expect(await world.read(`?recurse&at=${at}&limit=3`)).toHaveLength(3);
    expect(await world.read(`?recurse&at=${at}`)).toBe(lacks("off/2", at));
    expect(await world.read(`?keys&at=${at}`)).toEqual(["app/1", "app/2", "off/1", "off/2"]);
    await world.send("PUT kv-history/purge?key=app/2");
    expect(await world.read(`?keys&at=${at}`)).toBe(lacks("app/2", at));
  });

  test("ends when a purge or MaxAge removes the value of a key that was locked", async () => {
    const world = new World();
    const session = await world.session();
    await world.limit({ Rules: [{ Prefix: "", MaxAge: "1m" }] });
    await world.put("a", "b");
    const at = await world.latest();
    for (const key of ["a", "b"]) await world.send(`PUT kv/${key}?acquire=${session}`, key);
    await world.send("PUT kv/a", "rotated");
    expect(await world.read(`?recurse&at=${at}`)).toMatchObject([{ LockIndex: 0 }, { LockIndex: 0 }]);
    await world.send("PUT kv-history/purge?key=a");
    expect(await world.read(`a?at=${at}`)).toBe(lacks("a", at));
    world.clock.advance(61_000);
    await world.put("c");
    expect(await world.read(`b?at=${at}`)).toBe(lacks("b", at));
  });

  test("ends when a compaction drops the version, or the deletion log overflows", async () => {
    const world = new World();
    await world.limit({ MaxTotalBytes: 1 << 20 });
    await world.put("hot", "kept");
    const at = await world.latest();
    for (let round = 0; round < 30; round += 1) await world.send("PUT kv/hot", `${round}`.repeat(20_000));
    expect(await world.read(`hot?at=${at}`)).toBe(lacks("hot", at));
    expect(await world.read(`kept?at=${at}`)).toHaveLength(1);
    await world.put(...Array.from({ length: 300 }, (_, count) => `long/${"k".repeat(1000)}${count}`));
    await world.send("DELETE kv/long/?recurse");
    expect(await world.read(`kept?at=${at}`)).toEndWith(`too many keys were deleted since index ${at}`);
    expect(await world.read(`?keys&at=${await world.latest()}`)).toEqual(["hot", "kept"]);
  });

  test("excludes the state that a restore replaced, and the future", async () => {
    const world = new World();
    const { consensus } = world.context;
    await world.put("a");
    const saved = await world.latest();
    const { state } = await consensus.snapshot();
    await world.put("b");
    const replaced = await world.latest();
    await consensus.restore(state);
    for (const key of ["c", "d"]) {
      expect(await world.read(`?keys&at=${replaced}`)).toEndWith(`loaded a snapshot since index ${replaced}`);
      expect(await world.read(`?keys&at=${saved}`)).toEqual(["a"]);
      await world.put(key);
    }
    expect(await world.read("?keys&at=999")).toStartWith("409 Index is not reached yet");
  });
});

describe("a range read", () => {
  test("needs list, and neither its rows, cursor nor refusal depend on unreadable keys", async () => {
    const world = new World();
    await world.put("a/1", "a/2", "a/secret");
    const at = await world.latest();
    await world.send("DELETE kv/a/secret");
    await world.send("PUT kv-history/purge?key=a/secret");
    const token = 'key_prefix "a/" { policy = "list" } key "a/secret" { policy = "deny" }';
    const { text, headers } = await world.send(`GET kv/a/?keys&limit=2&at=${at}`, "", token);
    expect([text, headers["X-Proconsul-Next"]]).toEqual(['["a/1","a/2"]', undefined]);
    expect(await world.read(`a/secret?at=${at}`, token)).toStartWith("403");
    const reader = 'key_prefix "a/" { policy = "read" }';
    expect(await world.read("a/?keys&reverse", reader)).toStartWith("403");
    expect(await world.read(`a/1?at=${at}`, reader)).toHaveLength(1);
  });

  test("takes bounds that are not UTF-8, and ends a page after 4 MiB", async () => {
    const world = new World();
    for (let at = 0; at < 10; at += 1) await world.send(`PUT kv/%FF${at}`, "v".repeat(500_000));
    const first = await world.send("GET kv/%FF?recurse&reverse");
    expect(first.headers["X-Proconsul-Next"]).toBe("%FF1");
    expect(await world.read("?keys&start=%FF3&end=%FF5")).toHaveLength(2);
  });

  test("refuses invalid parameters, and a cluster with an older server", async () => {
    const world = new World();
    expect(await world.read("a?reverse")).toBe("400 ?start, ?end and ?reverse require ?recurse or ?keys");
    expect(await world.read("a?at=0")).toStartWith('400 Invalid at "0"');
    expect(await world.read("a?keys&reverse&limit=0")).toStartWith('400 Invalid limit "0"');
    expect(await world.read("a?keys&start=a&index=3")).toStartWith("400 Conflicting flags");
    expect(await world.read("a?at=1&versions")).toStartWith("400 Conflicting flags");
    expect(await world.read("a?keys&reverse")).toEqual([]);
    const own = testPool.localMember();
    world.members.push({ ...own, name: "old", tags: { ...own.tags, [proconsulFeatureTag]: "5" } });
    expect(await world.read("a?keys&reverse")).toStartWith(
      "501 Reading a range or at an index requires all servers to run a current Proconsul: old does not",
    );
  });
});

import { completeWork } from "../../lib/async/sliced-work.ts";
import { describe, expect, test } from "bun:test";
import { itemsPerCommandMax } from "../../domain/queues.ts";
import { kvHistoryCommand } from "../../fsm/kv/history-commands.ts";
import { propose } from "../../fsm/propose.ts";
import { testPool } from "../../server/testing/kit.ts";
import { kvHistoryLog } from "../../state/kv/tables.ts";
import { nextDueMs } from "../../state/queues/withheld.ts";
import { KeyHistoryCommand } from "../../wire/kv/history.ts";
import { CoordinationWorld as World } from "../testing/coordination-world.ts";
import { exceedsHistoryAllowance, shrinkHistories } from "../../state/namespaces/history-allowance.ts";

const json = async (world: World, line: string, body: unknown = "") =>
  JSON.parse(await world.text(line, body));
const push = (world: World, value = "", query = ""): Promise<string> =>
  json(world, `PUT kv/q/?sequence${query}`, value);
const claim = async (world: World, id = "a") => (await json(world, `PUT queue/claim/q/?session=${id}`))[0];
const status = async (world: World) => (await json(world, "GET queue/status/q/"))[0];

/** Fails the oldest item once, and returns it. */
async function fail(world: World, query = "") {
  const item = await claim(world);
  expect(await world.text(`PUT queue/release/${item.Key}?session=a${query}`)).toBe("true");
  return item;
}

async function pushMany(world: World, count: number, fields: object = {}): Promise<void> {
  const item = { KV: { Verb: "sequence", Key: "q/", ...fields } };
  for (let left = count; left > 0; left -= 100) {
    await json(world, "PUT txn", Array.from({ length: Math.min(left, 100) }).fill(item));
  }
}

async function restored(world: World): Promise<World> {
  const other = await World.open();
  await other.clock.pass(world.clock.wallMs() - other.clock.wallMs());
  await other.context.consensus.restore((await world.context.consensus.snapshot()).state);
  return other;
}

describe("a delay", () => {
  test("lets later items pass, and the item then has its place again", async () => {
    const world = await World.open();
    const [one, two] = [await push(world), await push(world), await push(world)];
    await fail(world, "&delay=5s&reason=busy");
    expect(await claim(world, "b")).toMatchObject({ Key: two, Attempts: 1 });
    await world.clock.pass(4900);
    expect(await status(world)).toMatchObject({ Ready: 1, Claimed: 1, Delayed: 1, Dead: 0 });
    await world.clock.pass(100);
    expect(await claim(world)).toMatchObject({ Key: one, Attempts: 2, Reason: "busy" });
  });

  test("of a push ends with a waiting worker's claim, also after a restore", async () => {
    let world = await World.open();
    const key = await push(world, "", "&delay=2h");
    world = await restored(world);
    await world.clock.pass(2 * 3_600_000 - 1000);
    const worker = await world.start("PUT queue/claim/q/?session=a&wait=5s");
    await world.clock.pass(900);
    expect(worker.text).toBeUndefined();
    await world.clock.pass(200);
    expect(worker.text).toContain(key);
  });

  test("ends for more items than one command wakes", async () => {
    const world = await World.open();
    await pushMany(world, itemsPerCommandMax + 1, { Delay: "1s" });
    expect(await claim(world)).toBeUndefined();
    await world.clock.pass(1001);
    expect(await status(world)).toMatchObject({ Ready: itemsPerCommandMax + 1, Delayed: 0 });
  });

  test("keeps its time left when the leader's clock steps", async () => {
    const world = await World.open();
    await push(world, "", "&delay=1m");
    const dueMs = nextDueMs(world.store) ?? 0;
    const step = KeyHistoryCommand.make({ Op: "clock-step", TimeBefore: 1000, Time: 9000 });
    await propose(world.context.consensus, kvHistoryCommand, step);
    expect(nextDueMs(world.store)).toBe(dueMs + 8000);
  });

  test("of a repeated push is not added twice", async () => {
    const world = await World.open();
    const key = await push(world, "", "&delay=1m&idempotency-key=k");
    await world.clock.pass(1000);
    expect(await push(world, "", "&delay=1m&idempotency-key=k")).toBe(key);
    expect(await status(world)).toMatchObject({ Delayed: 1 });
  });
});

describe("a queue with settings", () => {
  test("doubles its backoff up to the limit, and then sets the item aside", async () => {
    const world = await World.open();
    await world.text("PUT queue/settings/q/?max-attempts=4&backoff=2s&max-backoff=5s");
    const Key = await push(world, "job", "&flags=7");
    for (const seconds of [2, 4, 5]) {
      expect(await fail(world)).toMatchObject({ MaxAttempts: 4, Backoff: `${seconds}s` });
      await world.clock.pass(seconds * 1000 - 10);
      expect(await claim(world)).toBeUndefined();
      await world.clock.pass(10);
    }
    await fail(world, `&delay=1s&reason=${encodeURIComponent("größe".repeat(100))}`);
    await world.clock.pass(60_000);
    expect(await claim(world)).toBeUndefined();
    expect(await json(await restored(world), "GET queue/dead/q/")).toEqual([
      {
        Key,
        Value: btoa("job"),
        Flags: 7,
        Attempts: 4,
        Reason: `${"größe".repeat(73)}g`,
        Time: expect.any(String),
      },
    ]);
  });

  test.each([
    ["PUT session/destroy/a", "", "the worker's session ended"],
    ["PUT catalog/deregister", { Node: "n" }, "the worker's session ended"],
    ["PUT kv/{key}?release=a", "", "released without a reason"],
  ])("counts the attempt that %s ends", async (line, body, Reason) => {
    const world = await World.open();
    await world.text("PUT queue/settings/q/?max-attempts=1");
    const Key = await push(world);
    await claim(world);
    await world.text(line.replace("{key}", Key), body);
    expect(await json(world, "GET queue/dead/q/")).toMatchObject([{ Key, Attempts: 1, Reason }]);
  });

  test("lets four workers finish 999 items behind one that always fails", async () => {
    const world = await World.open();
    await world.text("PUT queue/settings/q/?max-attempts=5&backoff=0s");
    const bad = await push(world);
    await pushMany(world, 999);
    const acknowledged = new Set<string>();
    const work = async (id: string): Promise<void> => {
      const send = async (path: string) =>
        JSON.parse((await world.send(`PUT queue/${path}session=${id}`)).text);
      for (let [item] = await send("claim/q/?"); item !== undefined; [item] = await send("claim/q/?")) {
        if (item.Key === bad) await send(`release/${bad}?reason=broken&`);
        else if (await send(`ack/${item.Key}?`)) acknowledged.add(item.Key);
      }
    };
    await Promise.all(["a", "b", "c", "d"].map(work));
    expect(acknowledged.size).toBe(999);
    expect(await json(world, "GET queue/dead/q/")).toMatchObject([
      { Key: bad, Attempts: 5, Reason: "broken" },
    ]);
    expect(await json(world, "GET kv/q/?keys")).toEqual([bad]);
  });

  test("keeps omitted settings, and without any behaves as before", async () => {
    const world = await World.open();
    const first = await json(world, "PUT queue/settings/q/?max-attempts=1");
    expect(first).toMatchObject({ MaxAttempts: 1, Backoff: "1s", MaxBackoff: "5m0s" });
    expect(await json(world, "PUT queue/settings/q/?max-attempts=1")).toEqual(first);
    expect(await json(world, "PUT queue/settings/q/?backoff=1m")).toMatchObject({ MaxAttempts: 1 });
    expect([
      await json(world, "DELETE queue/settings/q/"),
      await json(world, "DELETE queue/settings/q/"),
    ]).toEqual([true, false]);
    const Key = await push(world);
    for (const Attempts of [1, 2, 3]) {
      const item = await fail(world);
      expect(item).toMatchObject({ Key, Attempts });
      expect(item).not.toHaveProperty("Backoff");
    }
  });
});

describe("dead letters", () => {
  async function withDeadLetters(count: number): Promise<World> {
    const world = await World.open();
    await world.text("PUT queue/settings/q/?max-attempts=1");
    await pushMany(world, count);
    for (let at = 0; at < count; at += 1) await fail(world);
    return world;
  }

  test("are retried and deleted one by one, and no other key is", async () => {
    const world = await withDeadLetters(2);
    const [one, two] = await json(world, "GET kv/q/?keys");
    expect(await world.text(`PUT queue/retry/${one}`)).toBe("1");
    for (const line of ["PUT queue/retry", "DELETE queue/dead"]) {
      expect(await world.text(`${line}/${one}`)).toBe("0");
    }
    expect(await world.text(`DELETE queue/dead/${two}`)).toBe("1");
    expect(await claim(world)).toMatchObject({ Key: one, Attempts: 1 });
    expect(await json(world, "GET kv/q/?keys")).toEqual([one]);
  });

  test("are listed in pages and retried in batches", async () => {
    const count = itemsPerCommandMax + 1;
    const world = await withDeadLetters(count);
    const { text, headers } = await world.send("GET queue/dead/q/");
    const rest = await json(world, `GET queue/dead/q/?after=${headers["X-Proconsul-Next"]}`);
    expect([JSON.parse(text).length, rest.length]).toEqual([1000, count - 1000]);
    expect(await json(world, "PUT queue/retry/q/?recurse")).toBe(count);
    expect(await status(world)).toMatchObject({ Ready: count, Dead: 0 });
  });

  test("stay dead when their value is corrected or their key is locked", async () => {
    const world = await withDeadLetters(1);
    const [key] = await json(world, "GET kv/q/?keys");
    for (const query of ["", "?acquire=b", "?release=b"]) await world.text(`PUT kv/${key}${query}`, "mended");
    expect(await claim(world)).toBeUndefined();
    await world.text(`PUT queue/retry/${key}`);
    expect(await claim(world)).toMatchObject({ Value: btoa("mended") });
  });

  test("keep older servers out, like the settings", async () => {
    const world = await withDeadLetters(1);
    const obstacles = (): Promise<string> => world.text("GET operator/rollback");
    expect(await obstacles()).toContain("a queue has settings");
    await world.text("DELETE queue/settings/q/");
    expect(await obstacles()).toContain("a queue has delayed items or dead letters");
    await world.text("DELETE queue/dead/q/?recurse");
    expect(await obstacles()).not.toContain("a queue has");
  });

  test("are hidden from a token that may not read the items", async () => {
    const world = await withDeadLetters(1);
    const token = 'key "q/" { policy = "write" }';
    const lister = 'key_prefix "" { policy = "list" } key_prefix "q/0" { policy = "deny" }';
    for (const path of ["dead/q/", "status/q/", "status/?recurse"]) {
      expect(await world.text(`GET queue/${path}`, "", lister)).toBe("[]");
    }
    for (const line of [
      "PUT queue/retry/q/?recurse",
      "DELETE queue/dead/q/?recurse",
      "DELETE queue/settings/q/",
    ]) {
      expect(await world.text(line, "", token)).toStartWith("403");
    }
  });
});

test("the oldest item is the one that has waited longest, wherever it is in the queue", async () => {
  const world = await World.open();
  const startMs = world.clock.wallMs();
  const oldestMs = async (one: World) => Date.parse((await status(one)).OldestAt) - startMs;
  await push(world, "", "&delay=8s");
  const pushedMs = world.clock.wallMs() - startMs;
  const waiting = await push(world);
  await world.clock.pass(9000);
  expect(await status(world)).toMatchObject({ Ready: 2 });
  expect([await oldestMs(world), await oldestMs(await restored(world))]).toEqual([pushedMs, pushedMs]);
  await claim(world);
  await claim(world, "b");
  expect(await oldestMs(world)).toBe(pushedMs);
  await world.text(`PUT queue/ack/${waiting}?session=b`);
  expect(await oldestMs(world)).toBe(8000);
});

test("the status lists queues with items or settings in pages, and dates the oldest item", async () => {
  const world = await World.open();
  const prefixes = ["a/", "a/\0", "a/\u0001", "a/b/", "q/"];
  await json(
    world,
    "PUT txn",
    prefixes.slice(1, -1).map((Key) => ({ KV: { Verb: "sequence", Key } })),
  );
  await world.text("PUT queue/settings/a/?max-attempts=1");
  await push(world, "", "&delay=1h");
  const pushedMs = world.clock.wallMs();
  await push(world);
  await world.clock.pass(5000);
  await push(world);
  await claim(world);
  expect(Date.parse((await status(world)).OldestAt)).toBe(pushedMs);
  const listed = [];
  for (let after: string | undefined = ""; after !== undefined;) {
    const { text, headers } = await world.send(`GET queue/status/?recurse&limit=3&after=${after}`);
    listed.push(...JSON.parse(text));
    after = headers["X-Proconsul-Next"];
  }
  expect(listed.map(({ Prefix }) => Prefix)).toEqual(prefixes);
  expect(listed.map(({ Ready }) => Ready)).toEqual([0, 1, 1, 1, 1]);
  expect(await json(world, "GET queue/status/a/b?recurse")).toMatchObject([{ Prefix: "a/b/" }]);
});

test("invalid delays and settings are refused", async () => {
  const world = await World.open();
  const lines = [
    ...["soon", "-1s", "8761h"].flatMap((delay) => [
      `PUT queue/release/q/1?session=a&delay=${delay}`,
      `PUT queue/settings/q/?backoff=${delay}`,
      `PUT kv/q/?sequence&delay=${delay}`,
    ]),
    ...["", "?max-attempts=-1", "?max-attempts=1000001"].map((query) => `PUT queue/settings/q/${query}`),
    "PUT queue/settings/?max-attempts=1",
    "PUT kv/k?add=1&delay=1s",
    "PUT queue/retry/?recurse",
  ];
  for (const line of lines) expect(await world.text(line), line).toStartWith("400");
  expect(await world.text("PUT txn", [{ KV: { Verb: "set", Key: "k", Delay: "1s" } }])).toContain(
    "takes no Delay",
  );
  expect(await world.text("PUT kv/q/?sequence&delay=1m&ttl=1m")).toEndWith("expire before its delay ends");
});

test("while a server is older, a release with a reason works, and delays and settings are refused", async () => {
  const world = await World.open();
  const own = testPool.localMember();
  world.members.push({ ...own, name: "old", tags: { ...own.tags, ft_proconsul: "7" } });
  const key = await push(world);
  await fail(world, "&reason=busy");
  await claim(world);
  const lines = [
    `queue/release/${key}?session=a&delay=1s`,
    "kv/q/?sequence&delay=1s",
    "queue/settings/q/?backoff=1s",
  ];
  for (const line of lines) expect(await world.text(`PUT ${line}`), line).toStartWith("501");
});

describe("another key's history", () => {
  const value = "x".repeat(100_000);
  const churns: Record<string, (world: World) => Promise<unknown>> = {
    "170 acknowledged items of 100 kB": async (world) => {
      for (let at = 0; at < 170; at += 1) {
        const key = await push(world, value);
        await claim(world);
        await world.text(`PUT queue/ack/${key}?session=a`);
      }
    },
    "4,000 counters with long names": async (world) => {
      for (let at = 0; at < 100; at += 1) {
        const keys = Array.from({ length: 40 }, (_, one) => `${value.slice(-4000)}/${at}/${one}`);
        await json(
          world,
          "PUT txn",
          keys.map((Key) => ({ KV: { Verb: "add", Key, Delta: 1 } })),
        );
        await json(
          world,
          "PUT txn",
          keys.map((Key) => ({ KV: { Verb: "delete", Key } })),
        );
      }
    },
  };

  test.each(Object.keys(churns))("survives %s, also if it nearly fills the limit", async (name) => {
    const world = await World.open();
    for (const text of ["1", "2", "3"]) await world.text("PUT kv/config", text);
    for (let at = 0; at < 300; at += 1) await world.text(`PUT kv/large/${at >> 1}`, value + at);
    await churns[name]?.(world);
    expect(await json(await restored(world), "GET kv/config?versions")).toHaveLength(3);
    expect(kvHistoryLog.read(world.store).transientBytes).toBeWithin(1, 4 * 1024 * 1024 + 1);
  });
});

test("a busy queue displaces no version under a rule with MaxBytes, or in a namespace with a quota", async () => {
  const world = await World.open();
  await json(world, "PUT namespace", { Name: "team", Quota: { Bytes: 300_000 } });
  await world.text("PUT kv-history/limits", { Rules: [{ Prefix: "", MaxVersions: 5, MaxBytes: 2_000_000 }] });
  for (const ns of ["default", "team"]) {
    for (const text of ["1", "2", "3"]) await world.text(`PUT kv/config?ns=${ns}`, text);
    for (let at = 0; at < 30; at += 1) {
      await world.text(`DELETE kv/${await push(world, "x".repeat(100_000), `&ns=${ns}`)}?ns=${ns}`);
    }
  }
  const team = world.store.in("team");
  expect(exceedsHistoryAllowance(team)).toBe(true);
  completeWork(shrinkHistories(team, world.context.consensus.status().lastIndex));
  expect(kvHistoryLog.read(team).transientBytes).toBeWithin(1, 150_001);
  for (const ns of ["default", "team"]) {
    expect(await json(world, `GET kv/config?versions&ns=${ns}`)).toHaveLength(3);
  }
});

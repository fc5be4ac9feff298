import { describe, expect, test } from "bun:test";
import { loggedAdditions, storedAdditions } from "../../server/stored-additions.ts";
import { testPool } from "../../server/testing/kit.ts";
import { CoordinationWorld as World } from "../testing/coordination-world.ts";
import { features } from "../../wire/gossip/features.ts";

const json = async (world: World, line: string, body: unknown = "") =>
  JSON.parse(await world.text(line, body));
const claim = async (world: World) => (await json(world, "PUT queue/claim/q/?session=a"))[0];

async function open(settings = ""): Promise<{ world: World; key: string }> {
  const world = await World.open();
  if (settings !== "") await json(world, `PUT queue/settings/q/?${settings}`);
  return { world, key: await json(world, "PUT kv/q/?sequence", "job") };
}

/** Claims the oldest item, ends the session, and returns the item. */
async function stall(world: World) {
  const item = await claim(world);
  await world.text("PUT session/destroy/a");
  await world.createSession("a");
  return item;
}

function addOlderServer({ members }: World): void {
  const own = testPool.localMember();
  members.push({ ...own, name: "old", tags: { ...own.tags, ft_proconsul: String(features.queues.level) } });
}

/** Lists the kinds of data that keep out a server of level 10. */
const obstacles = ({ store }: World): string[] =>
  [...loggedAdditions(store), ...storedAdditions(store)]
    .filter(({ level }) => level > features.queues.level)
    .map(({ kind }) => kind);
const inLog = "queue-claim commands in the log";

describe("a claim that ends with its session", () => {
  test("is a stall without a backoff, and one too many makes a dead letter", async () => {
    const { world, key } = await open("max-attempts=1&max-stalls=2&backoff=1h");
    const first = { Key: key, Attempts: 1, LockIndex: 1, MaxStalls: 2 };
    expect(await stall(world)).toMatchObject(first);
    for (const Stalls of [1, 2]) expect(await stall(world)).toMatchObject({ ...first, Stalls });
    expect(await json(world, "GET queue/dead/q/")).toMatchObject([
      { Key: key, Attempts: 0, Stalls: 3, Reason: expect.stringContaining("stalled 3 times") },
    ]);
    expect(await world.text(`PUT queue/retry/${key}`)).toBe("1");
    expect(await claim(world)).not.toHaveProperty("Stalls");
  });

  test("is a failed attempt without max-stalls", async () => {
    const { world } = await open("max-attempts=1&max-stalls=2");
    expect(await json(world, "PUT queue/settings/q/?max-stalls=0")).not.toHaveProperty("MaxStalls");
    await stall(world);
    expect(await json(world, "GET queue/dead/q/")).toMatchObject([
      { Attempts: 1, Reason: "the worker's session ended" },
    ]);
  });

  test("keeps its stalls through a failed attempt and a snapshot", async () => {
    const { world, key } = await open("max-stalls=5&backoff=0s");
    await stall(world);
    await claim(world);
    await world.text(`PUT queue/release/${key}?session=a&reason=busy`);
    await stall(world);
    const other = await World.open();
    await other.context.consensus.restore((await world.context.consensus.snapshot()).state);
    expect(await claim(other)).toMatchObject({ Attempts: 2, Stalls: 2, MaxStalls: 5, Reason: "busy" });
  });
});

test("an uncounted release restores the item at once, in its place, also in its last attempt", async () => {
  const { world, key } = await open("max-attempts=2&max-stalls=1&backoff=1h");
  await world.text("PUT kv/q/?sequence");
  await stall(world);
  await claim(world);
  await world.text(`PUT queue/release/${key}?session=a&reason=busy&delay=0s`);
  const expected = { Key: key, Attempts: 2, Stalls: 1, Reason: "busy" };
  expect(await claim(world)).toMatchObject(expected);
  const release = `PUT queue/release/${key}?uncounted&delay=1h&reason=stop&session=`;
  expect(await world.text(`${release}b`)).toBe("false");
  expect([await world.text(`${release}a`), await world.text(`${release}a`)]).toEqual(["true", "false"]);
  expect(await claim(world)).toMatchObject(expected);
});

describe("a write", () => {
  const writes: Record<string, (key: string, index: number) => [line: string, body: unknown]> = {
    put: (key) => [`PUT kv/${key}`, "7"],
    cas: (key, index) => [`PUT kv/${key}?cas=${index}`, "7"],
    add: (key) => [`PUT kv/${key}?add=6`, ""],
    "a guarded set": (Key) => [
      "PUT txn",
      [{ KV: { Verb: "check-session", Key, Session: "a" } }, { KV: { Verb: "set", Key, Value: btoa("7") } }],
    ],
  };

  test.each(Object.entries(writes))("by %s keeps the counts and the holder of a claim", async (_, write) => {
    const { world, key } = await open("max-stalls=3");
    await world.text(`PUT kv/${key}`, "1");
    await stall(world);
    await json(world, ...write(key, (await claim(world)).ModifyIndex));
    expect(await claim(world)).toMatchObject({ Value: btoa("7"), Attempts: 1, Stalls: 1 });
    expect(await world.text(`PUT queue/ack/${key}?session=a`)).toBe("true");
  });

  test("resets the LockIndex of an unclaimed item and of an ordinary lock, as in Consul", async () => {
    const { world, key } = await open();
    await stall(world);
    await world.text("PUT kv/k?acquire=a");
    await json(
      world,
      "PUT txn",
      [key, "k"].map((Key) => ({ KV: { Verb: "set", Key } })),
    );
    for (const one of [key, "k"]) expect(await world.entry(one)).toMatchObject({ LockIndex: 0 });
    expect(obstacles(world)).toEqual([]);
  });
});

describe("a server of level 10", () => {
  test("makes the leader refuse max-stalls, and apply the earlier rules to writes and releases", async () => {
    const { world, key } = await open();
    addOlderServer(world);
    expect(await world.text("PUT queue/settings/q/?max-stalls=1")).toStartWith("501");
    await claim(world);
    expect(await world.text(`PUT queue/release/${key}?session=a&uncounted`)).toBe("true");
    expect(await claim(world)).toMatchObject({ Attempts: 2 });
    await world.send(`PUT kv/${key}`, "progress");
    expect(await world.entry(key)).toMatchObject({ LockIndex: 0, Session: "a" });
    expect(obstacles(world)).toEqual([]);
  });

  test("is kept out by the setting and by stalled items", async () => {
    const { world, key } = await open("max-stalls=1");
    await stall(world);
    expect(obstacles(world)).toEqual([inLog, "stalled queue items", "the queue setting max-stalls"]);
    await world.text("PUT queue/settings/q/?max-stalls=0");
    await world.text(`DELETE kv/${key}`);
    expect(obstacles(world)).toEqual([inLog]);
  });

  test.each(["queue/release/KEY?session=a&uncounted", "kv/KEY"])("cannot replay PUT %s", async (path) => {
    const { world, key } = await open();
    await claim(world);
    expect(obstacles(world)).toEqual([]);
    await world.text(`PUT ${path.replace("KEY", key)}`);
    expect(obstacles(world)).toEqual([inLog]);
  });
});

test.each(["-1", "x", "", "1000001"])("max-stalls=%p is refused", async (value) => {
  const { world } = await open();
  expect(await world.text(`PUT queue/settings/q/?max-stalls=${value}`)).toStartWith("400");
});

test("a write to a claimed item keeps its attempts in the millisecond of another key's write", async () => {
  const { world, key } = await open();
  await claim(world);
  await world.send("PUT kv/other", "1");
  await world.send(`PUT kv/${key}`, "progress");
  expect(await json(world, `GET kv/${key}`)).toMatchObject([{ LockIndex: 1 }]);
});

import { describe, expect, spyOn, test } from "bun:test";
import { pause } from "../../lib/async/pause.ts";
import { CoordinationWorld as World } from "../testing/coordination-world.ts";
import { coordinationApply } from "../../wire/locks/methods.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { testPool } from "../../server/testing/kit.ts";
import { sequenceMarks, sequenceMarksBytesMax } from "../../state/kv/sequence-marks.ts";

const push = async (world: World, value = "", prefix = "q/"): Promise<string> =>
  JSON.parse(await world.text(`PUT kv/${prefix}?sequence`, value)) as string;
const claim = async (world: World, id: string): Promise<unknown> =>
  JSON.parse(await world.text(`PUT queue/claim/q/?session=${id}`));

describe("a counter", () => {
  test("adds exactly, and keeps flags, lock and TTL", async () => {
    const world = await World.open();
    expect(await world.text("PUT kv/new?add=-2")).toBe("-2");
    await world.text("PUT kv/k?flags=3&acquire=a&ttl=1h", "9223372036854775805\n");
    const { Value: _value, ModifyIndex: _index, ...rest } = (await world.entry()) ?? {};
    expect(await world.text("PUT kv/k?add=+2")).toBe("9223372036854775807");
    expect(await world.entry()).toMatchObject(rest);
    expect(await world.text("PUT kv/k?add=1")).toBe(
      '409 failed to add to key "k", the sum is not a 64-bit integer',
    );
  });

  test("refuses other values and parameters", async () => {
    const world = await World.open();
    await world.text("PUT kv/k", "text");
    expect(await world.text("PUT kv/k?add=1")).toStartWith("409");
    for (const query of ["add", "add=1.5", "add=1&cas=0", "add=1&sequence", "add=1&queue=1s", "renew"]) {
      expect(await world.text(`PUT kv/k?${query}`)).toStartWith("400");
    }
    expect(await world.text("PUT kv/k?add=1", "5")).toBe("400 ?add takes no request body");
    expect(await world.text("GET kv/k?raw")).toBe("text");
  });
});

test("a sequence key sorts after deleted and imported ones, and needs the whole prefix", async () => {
  const world = await World.open();
  const first = await push(world);
  await world.text("DELETE kv/q/?recurse");
  expect((await push(world)) > first).toBe(true);
  for (const key of ["00000000099999990000", "00000000099999990000/result", "notes"]) {
    await world.text(`PUT kv/q/${key}`);
  }
  expect((await push(world)) > "q/00000000099999990000/result").toBe(true);
  await world.text(`PUT kv/q/000${"9".repeat(17)}`);
  expect(await world.text("PUT kv/q/?sequence")).toStartWith("409 failed to extend sequence");
  for (const target of ["kv/q/?sequence", "queue/claim/q/?session=a"]) {
    expect(await world.text(`PUT ${target}`, "", 'key "q/" { policy = "write" }')).toStartWith("403");
  }
});

describe("an imported queue", () => {
  const imported = "q/00017000000000000007";

  test.each(["default", "team"])("in %s keeps its order when drained, also after a restore", async (ns) => {
    let world = await World.open();
    await world.text("PUT namespace", { Name: "team" });
    await world.text(`PUT kv/${imported}?ns=${ns}`);
    const keys = [imported];
    for (let round = 0; round < 4; round += 1) {
      await world.text(round % 2 === 0 ? `DELETE kv/${keys.at(-1)}?ns=${ns}` : `DELETE kv/?recurse&ns=${ns}`);
      const { state } = await world.context.consensus.snapshot();
      if (round === 2) await (world = await World.open()).context.consensus.restore(state);
      keys.push(JSON.parse(await world.text(`PUT kv/q/?sequence&ns=${ns}`)) as string);
    }
    expect(keys).toEqual([...new Set(keys)].sort());
    expect(await push(world, "", "other/")).toStartWith("other/0000000000");
    expect(await world.text("GET operator/rollback")).toContain("imported-queue commands");
  });

  test("is numbered as an older server does, while there is one", async () => {
    const world = await World.open();
    const own = testPool.localMember();
    world.members.push({ ...own, name: "old", tags: { ...own.tags, ft_proconsul: "7" } });
    await world.text(`PUT kv/${imported}`);
    expect(await push(world)).toBe("q/00017000000000000008");
  });

  test("is remembered within a bound, unless it would exhaust the numbers", async () => {
    const world = await World.open();
    for (let at = 0; at < 40; at += 1) await world.text(`PUT kv/${String(at).repeat(8000)}${imported}`);
    expect(sequenceMarks.bytes(world.store)).toBeWithin(1, sequenceMarksBytesMax + 1);
    for (const method of ["PUT", "DELETE"]) await world.text(`${method} kv/q/000${"9".repeat(17)}`);
    expect(await push(world)).toStartWith("q/0000000000");
  });
});

describe("a work queue", () => {
  test("delivers the oldest item again until it is acknowledged once", async () => {
    const world = await World.open({ LockDelay: "15s" });
    await push(world, "other", "q/dead/");
    const [one, two] = [await push(world, "1"), await push(world, "2")];
    expect([
      await claim(world, "a"),
      await claim(world, "a"),
      await claim(world, "b"),
      await claim(world, "c"),
    ]).toMatchObject([[{ Key: one }], [{ Key: one, LockIndex: 1 }], [{ Key: two }], []]);
    await world.text(`PUT queue/release/${two}?session=b`);
    await world.text("PUT session/destroy/a");
    expect(await claim(world, "c")).toMatchObject([{ Key: one, Value: btoa("1"), LockIndex: 2 }]);
    const acks = [];
    for (const id of "acc") acks.push(await world.text(`PUT queue/ack/${one}?session=${id}`));
    expect(acks).toEqual(["false", "true", "false"]);
    expect(await claim(world, "c")).toMatchObject([{ Key: two, Value: btoa("2") }]);
  });

  test("logs one claim for each item, however many workers wait", async () => {
    const world = await World.open();
    const { consensus } = world.context;
    const workers = [];
    for (const id of "abcde") workers.push(await world.start(`PUT queue/claim/q/?session=${id}&wait=20s`));
    const propose = consensus.propose.bind(consensus);
    const slow = spyOn(consensus, "propose").mockImplementation(async (...command) => {
      await pause(world.clock, 50);
      return propose(...command);
    });
    const item = { KV: { Verb: "sequence", Key: "q/" } };
    await world.start("PUT txn", JSON.stringify([item, item]));
    await world.clock.pass(500);
    expect(workers.filter(({ text }) => text !== undefined)).toHaveLength(2);
    expect(slow).toHaveBeenCalledTimes(3);
  });

  test("wakes only the longest waiting worker for a pushed or returned item", async () => {
    const world = await World.open();
    const workers = [];
    for (const id of "abcde") workers.push(await world.start(`PUT queue/claim/q/?session=${id}&wait=20s`));
    const calls = spyOn(world.rpc, "call");
    const key = await push(world);
    await world.text("PUT session/destroy/a");
    await world.clock.pass(1000);
    expect(workers.map(({ text = "" }) => text.includes(key))).toEqual([true, true, false, false, false]);
    expect(calls.mock.calls.filter(([{ name }]) => name === coordinationApply.name)).toHaveLength(2);
  });

  test("wakes the others if a woken worker never claims", async () => {
    const world = await World.open();
    const workers = [];
    for (const id of "ab") workers.push(await world.start(`PUT queue/claim/q/?session=${id}&wait=20s`));
    spyOn(world.context.claimGate, "claim").mockImplementationOnce(() => {
      throw new RpcError("the agent has failed");
    });
    const key = await push(world);
    expect(workers[1]?.text).toBeUndefined();
    await world.clock.pass(300);
    expect(workers[1]?.text).toContain(key);
  });

  test("lets workers wait without writing to the log", async () => {
    const world = await World.open();
    const { lastIndex } = world.context.consensus.status();
    const workers = [];
    for (const id of "abcd") workers.push(await world.start(`PUT queue/claim/q/?session=${id}&wait=20s`));
    await workers[0]?.disconnect();
    await world.clock.pass(12_000);
    expect(world.context.consensus.status().lastIndex).toBe(lastIndex);
    await world.text("PUT session/destroy/d");
    const key = await push(world);
    expect(workers.map(({ text }) => text)).toEqual([
      "[]",
      expect.stringContaining(key),
      undefined,
      'invalid session "d"',
    ]);
    await world.clock.pass(8000);
    expect(workers[2]?.text).toBe("[]");
  });

  test("refuses a session that would delete its item", async () => {
    const world = await World.open({ Behavior: "delete" });
    expect(await world.text("PUT queue/claim/q/?session=a")).toStartWith(
      "400 Invalid request: a session with",
    );
  });
});

test("a barrier opens when enough sessions wait, once in each round", async () => {
  const world = await World.open();
  const arrive = (id: string, query = "") => world.start(`PUT barrier/k?session=${id}&count=3${query}`);
  const first = [await arrive("a"), await arrive("a"), await arrive("b", "&wait=1s")];
  await world.clock.pass(1000);
  first.push(await arrive("c"));
  await world.text("PUT session/destroy/c");
  first.push(await arrive("d"));
  expect(await world.queue()).toBe("|ad");
  expect(await world.text("PUT barrier/k?session=e&count=2")).toEndWith("it awaits 3 sessions in round 1");
  expect(await world.text("PUT kv/k?acquire=e&queue=1s")).toEndWith("it is a barrier");
  first.push(await arrive("e"), await arrive("b"));
  expect(first.map(({ text }) => text).join()).toBe("true,true,false,false,true,true,true");
  const second = await arrive("a", "&round=2");
  await arrive("b", "&round=2");
  expect([(await arrive("d")).text, second.text]).toEqual(["true", undefined]);
  await arrive("d", "&round=2");
  expect([second.text, await world.text("GET kv/k?raw")]).toEqual(["true", "2"]);
});

test("a prefix without a separator names a queue of its own, with a warning", async () => {
  const world = await World.open();
  const warningOf = async (line: string) => (await world.send(line)).headers["X-Proconsul-Warning"];
  await world.text("PUT kv/jobs?sequence");
  expect(await world.text("PUT queue/claim/jobs/?session=a")).toBe("[]");
  expect(await world.text("PUT queue/claim/jobs?session=a")).toContain('"Key":"jobs000');
  for (const line of ["PUT queue/claim/jobs?session=a", "GET queue/status/jobs", "GET queue/dead/jobs"]) {
    expect(await warningOf(line)).toContain("no trailing slash");
  }
  for (const prefix of ["jobs/", "job-", "jobs?recurse"]) {
    expect(await warningOf(`GET queue/status/${prefix}`)).toBeUndefined();
  }
});

import { expect, test } from "bun:test";
import { serverEndpoints } from "../../server/server-endpoints.ts";
import { Server } from "../../server/server.ts";
import { testPool } from "../../server/testing/kit.ts";
import { featuresInLog } from "../../state/cluster/log-use.ts";
import { queueAdvance } from "../../wire/queues/methods.ts";
import { CoordinationWorld as World } from "../testing/coordination-world.ts";
import { clientOf } from "../testing/in-process.ts";

/** Pushes three items, and claims the first with the session `w`. */
async function open(ns = "default") {
  const world = await World.open();
  const json = async (line: string, token = "") =>
    JSON.parse(await world.text(`${line}${line.includes("?") ? "&" : "?"}ns=${ns}`, "", token));
  if (ns !== "default") await world.text("PUT namespace", { Name: ns, Quota: { Keys: 4 } });
  await world.createSession("w", { Namespace: ns });
  await json("PUT queue/settings/q/?max-attempts=5");
  const keys: string[] = [];
  while (keys.length < 3) keys.push(await json("PUT kv/q/?sequence"));
  await json("PUT queue/claim/q/?session=w");
  const ack = (at: number): string => `PUT queue/ack/${keys[at]}?session=w&idempotency-key=${at}`;
  const status = async (): Promise<unknown> => (await json("GET queue/status/q/"))[0];
  return {
    world,
    json,
    keys,
    ack,
    status,
    lastIndex: (): number => world.context.consensus.status().lastIndex,
  };
}

test.each(["default", "full"])(
  "?next takes one log entry in the namespace %s, and its repetitions none",
  async (ns) => {
    const { json, keys, ack, status, lastIndex } = await open(ns);
    const before = lastIndex();
    const [first, ...racing] = await Promise.all(["&next", "&next", ""].map((next) => json(ack(0) + next)));
    expect(first).toMatchObject({ Acknowledged: true, Next: { Key: keys[1], Attempts: 1, MaxAttempts: 5 } });
    expect([...racing, await json(`${ack(0)}&next`), await json(ack(0))]).toEqual([first, true, first, true]);
    expect([lastIndex(), await status()]).toMatchObject([before + 1, { Ready: 1, Claimed: 1 }]);
    expect(await json("PUT queue/claim/q/?session=w")).toEqual([first.Next]);
    await json(`${ack(1)}&next`);
    expect(await json(`${ack(2)}&next`)).toEqual({ Acknowledged: true });
  },
);

test("a late repetition claims nothing, and reports only an item that the session still holds", async () => {
  const { json, keys, ack, status } = await open();
  const unkeyed = `PUT queue/ack/${keys[0]}?session=w&next`;
  const { Next } = await json(`${ack(0)}&next`);
  expect(await json(unkeyed)).toEqual({ Acknowledged: false, Next });
  await json(ack(1));
  expect(await json(unkeyed)).toEqual({ Acknowledged: false });
  expect(await json(`${ack(0)}&next`)).toEqual({ Acknowledged: true });
  expect(await status()).toMatchObject({ Ready: 1, Claimed: 0 });
  await json("PUT session/destroy/w");
  expect(await json(`${ack(0)}&next`)).toEqual({ Acknowledged: true });
});

test.each(["DELETE kv/KEY", "PUT session/destroy/w"])("after %s, ?next fails each time", async (line) => {
  const { json, keys, ack, status } = await open();
  await json(line.replace("KEY", keys[0] ?? ""));
  for (const _ of [1, 2]) expect(await json(`${ack(0)}&next`)).toEqual({ Acknowledged: false });
  expect(await status()).toMatchObject({ Claimed: 0 });
});

test("?next wakes the readers of both items, and records the deletion, also on a full disk", async () => {
  const { world, json, keys, ack, lastIndex } = await open();
  const { context } = world;
  Object.assign(context.consensus, { lacksRoom: () => true, isReserveSpent: () => true });
  const send = clientOf(new Server(context, serverEndpoints()));
  expect((await send("PUT kv/q/?sequence", "job")).status).not.toBe(200);
  const readers = await Promise.all(keys.map((key) => world.start(`GET kv/${key}?index=${lastIndex()}`)));
  expect(JSON.parse((await send(`${ack(0)}&next`)).text)).toMatchObject({ Next: { Key: keys[1] } });
  expect((await json(`GET kv/${keys[0]}?versions`))[0]).toMatchObject({ Operation: "delete" });
  expect(readers.map(({ text }) => text !== undefined)).toEqual([true, true, false]);
});

const ackOnly = (reason: string): object => ({
  Acknowledged: true,
  ClaimError: expect.stringContaining(reason),
});

test("a token for one item acknowledges it, and gets no other, also from a repetition", async () => {
  const { world, json, keys, ack } = await open();
  const tokenFor = (at: number): string => `key "${keys[at]}" { policy = "write" }`;
  expect(await world.text(`${ack(0)}&next`, "", tokenFor(1))).toStartWith("403");
  await json(`${ack(0)}&next`);
  for (const at of [0, 1]) {
    expect(await json(`${ack(at)}&next`, tokenFor(at))).toEqual(ackOnly("Permission denied"));
  }
  expect(await json("GET kv/q/?recurse")).toMatchObject([{ Key: keys[2], LockIndex: 0 }]);
});

test("?next only acknowledges a key or a session that cannot claim", async () => {
  const { world, json, keys } = await open();
  await world.createSession("x", { Behavior: "delete" });
  for (const [key, reason] of [
    [keys[1], "Behavior"],
    ["plain", "not a queue item"],
  ] as const) {
    await json(`PUT kv/${key}?acquire=x`);
    expect(await json(`PUT queue/ack/${key}?session=x&next`)).toEqual(ackOnly(reason));
  }
  expect(await world.text(`PUT queue/ack/${keys[2]}?next`)).toMatch(/^400 .*missing session/u);
});

test("?next only acknowledges beside a server that lacks it", async () => {
  const { world, json, ack, status } = await open();
  const own = testPool.localMember();
  world.members.push({ ...own, name: "old", tags: { ...own.tags, ft_proconsul: "12" } });
  expect(await json(`${ack(0)}&next`)).toEqual(ackOnly("old does not"));
  await json("PUT queue/claim/q/?session=w");
  const older = new Server(
    world.context,
    serverEndpoints().filter(({ method }) => method.name !== queueAdvance.name),
  );
  expect(JSON.parse((await clientOf(older)(`${ack(1)}&next`)).text)).toEqual(ackOnly("one does not"));
  expect(await status()).toMatchObject({ Ready: 1, Claimed: 0 });
  expect(featuresInLog(world.store)).not.toContain("queue-advance");
});

test.each([
  ["/v1/queue/claim", 0],
  ["/v1/queue/claim/q/", 0],
  ["/v1/queue/claim/q/0", 1],
  ["/v1/queue/claim/other/", 1],
])("with %s blocked, ?next claims %d items", async (blocked, Claimed) => {
  const { world, ack, status } = await open();
  const send = clientOf(new Server(world.context, serverEndpoints()), undefined, [blocked]);
  const outcome = JSON.parse((await send(`${ack(0)}&next`)).text);
  expect(outcome).toMatchObject(Claimed === 0 ? ackOnly("blocked") : { Acknowledged: true });
  expect(await status()).toMatchObject({ Ready: 2 - Claimed, Claimed });
});

test("a rule that denies one item keeps ?next from deleting or claiming it", async () => {
  const { world, json, keys, ack, status } = await open();
  const denying = (at: number): string =>
    `key_prefix "q/" { policy = "write" }\nkey "${keys[at]}" { policy = "deny" }`;
  expect(await world.text(`${ack(0)}&next`, "", denying(0))).toStartWith("403");
  expect(await json(`${ack(0)}&next`, denying(1))).toEqual(ackOnly("Permission denied"));
  expect(await status()).toMatchObject({ Ready: 2, Claimed: 0 });
});

test("?next only acknowledges for ten minutes after a rollback check", async () => {
  const { world, json, keys, ack } = await open();
  await json("GET operator/rollback?to=consul");
  await world.clock.pass(599_000);
  expect(await json(`${ack(0)}&next`)).toEqual(ackOnly("rollback check"));
  await json("PUT queue/claim/q/?session=w");
  await world.clock.pass(1_000);
  expect(await json(`${ack(1)}&next`)).toMatchObject({ Next: { Key: keys[2] } });
});

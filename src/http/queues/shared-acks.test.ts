import { expect, test } from "bun:test";
import { sequenceDigits } from "../../domain/sequence-keys.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { joinBytes } from "../../lib/bytes/join-bytes.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { isPlannedBelow } from "../../server/rollback/requests.ts";
import { serverEndpoints } from "../../server/server-endpoints.ts";
import { Server } from "../../server/server.ts";
import { testPool } from "../../server/testing/kit.ts";
import { featuresInLog } from "../../state/cluster/log-use.ts";
import { StateStore } from "../../state/store/store.ts";
import { receipts } from "../../state/txn/receipts.ts";
import { queueAdvance } from "../../wire/queues/methods.ts";
import { AdvanceReply, AdvanceRequest } from "../../wire/queues/structs.ts";
import { callObjects } from "../audit/call-objects.ts";
import { reachedKeys } from "../audit/reached-keys.ts";
import { CoordinationWorld as World } from "../testing/coordination-world.ts";
import { clientOf } from "../testing/in-process.ts";

const sessions = ["x", "y", "z"];

/** Pushes five items, and claims the first three. `shared` acknowledges those. */
async function open(ns = "default") {
  const world = await World.open();
  const json = async (line: string, token = "") =>
    JSON.parse(await world.text(`${line}${line.includes("?") ? "&" : "?"}ns=${ns}`, "", token));
  if (ns !== "default") await world.text("PUT namespace", { Name: ns });
  const keys: string[] = [];
  while (keys.length < 5) keys.push(await json("PUT kv/q/?sequence"));
  for (const session of sessions) {
    await world.createSession(session, { Namespace: ns });
    await json(`PUT queue/claim/q/?session=${session}`);
  }

  const also = (at: number, session = sessions[at]): string =>
    `&also=${keys[at]?.slice(-sequenceDigits)}.${session}`;
  const first = `PUT queue/ack/${keys[0]}?session=x&idempotency-key=k&next`;
  return {
    world,
    json,
    keys,
    also,
    first,
    shared: first + also(1) + also(2),
    status: async (): Promise<unknown> => (await json("GET queue/status/q/"))[0],
    lastIndex: (): number => world.context.consensus.status().lastIndex,
  };
}

async function expectOnlyFirst({ json, keys, world }: Awaited<ReturnType<typeof open>>, outcome: object) {
  expect(outcome).toMatchObject({ Acknowledged: true });
  expect(outcome).not.toHaveProperty("Also");
  expect(await json("GET kv/q/?keys")).toEqual(keys.slice(1));
  expect(featuresInLog(world.store)).not.toContain("shared-ack");
}

test.each(["default", "team"])(
  "items of the namespace %s share one log entry, and repetitions need none",
  async (ns) => {
    const { world, json, keys, shared, status, lastIndex } = await open(ns);
    const before = lastIndex();
    const [outcome, racing] = await Promise.all([json(shared), json(shared)]);

    expect(outcome).toMatchObject({ Acknowledged: true, Next: { Key: keys[3], Session: "x" } });
    expect(outcome.Also).toEqual([
      { Acknowledged: true, Next: expect.objectContaining({ Key: keys[4], Session: "y", Attempts: 1 }) },
      { Acknowledged: true },
    ]);
    expect([racing, await json(shared)]).toEqual([outcome, outcome]);
    expect([lastIndex(), await status()]).toMatchObject([before + 1, { Ready: 0, Claimed: 2 }]);
    expect(featuresInLog(world.store)).toContain("shared-ack");
    for (const key of keys.slice(0, 3)) {
      expect((await json(`GET kv/${key}?versions`))[0]).toMatchObject({ Operation: "delete" });
    }
  },
);

test.each([[[0]], [[1]], [[0, 2]], [[0, 1, 2]]])(
  "items %j fail alone, also in a repetition",
  async (lost) => {
    const { json, keys, shared } = await open();
    for (const at of lost) await json(`DELETE kv/${keys[at]}`);

    for (const _ of [1, 2]) {
      const outcome = await json(shared);
      const outcomes: { Acknowledged: boolean; Next?: object }[] = [outcome, ...outcome.Also];
      expect(outcomes.map(({ Acknowledged }) => Acknowledged)).toEqual(
        [0, 1, 2].map((at) => !lost.includes(at)),
      );
      for (const at of lost) expect(outcomes[at]).not.toHaveProperty("Next");
    }
  },
);

test("a snapshot keeps a receipt's failures, which count toward its size", async () => {
  const { world, json, keys, shared } = await open();
  await json(`DELETE kv/${keys[1]}`);
  await json(shared);

  const restored = new StateStore();
  const chunks = Array.from(stateMachine(world.store).snapshot(), (chunk) => chunk.slice());
  stateMachine(restored).restore(joinBytes(chunks));
  expect([...receipts.scan(restored).values()]).toMatchObject([{ Response: { Errors: [{ OpIndex: 1 }] } }]);
  expect(receipts.bytes(restored)).toBe(448);
});

test("a request in which all items fail leaves no receipt", async () => {
  const { world, json, shared } = await open();
  await json("DELETE kv/q/?recurse");
  await json(shared);
  expect(receipts.scan(world.store).size).toBe(0);
});

test("an item needs its own session", async () => {
  const { json, first, also, keys } = await open();
  expect((await json(first + also(1, "z") + also(3, "y"))).Also).toMatchObject([
    { Acknowledged: false, Next: { Key: keys[2] } },
    { Acknowledged: false },
  ]);
  expect(await json("GET kv/q/?keys")).toEqual(keys.slice(1));
});

test("a delivery that has handled only the first item does not answer for the others", async () => {
  const { json, keys, first, shared } = await open();
  await json(first);
  expect(await json(shared)).toMatchObject({
    Next: { Key: keys[3] },
    Also: [{ Next: { Key: keys[4] } }, {}],
  });
  expect(await json("GET kv/q/?keys")).toEqual(keys.slice(3));
});

test("beside a server below level 16, only the first item is handled", async () => {
  const opened = await open();
  const own = testPool.localMember();
  opened.world.members.push({ ...own, name: "old", tags: { ...own.tags, ft_proconsul: "15" } });
  await expectOnlyFirst(opened, await opened.json(opened.shared));
});

test("a rollback check suspends shared entries, for any leader and despite a clock that is behind", async () => {
  const opened = await open();
  const { store, clock } = opened.world;
  await opened.json("GET operator/rollback?to=1.0.0-rc.5");
  expect(isPlannedBelow(store, 16, clock.wallMs())).toBe(false);

  await opened.json("GET operator/rollback?to=consul");
  await opened.json("GET operator/rollback?to=1.0.0-rc.6");

  const outcome = await opened.json(opened.shared);
  // Consul lacks the claim within an acknowledgement, too.
  expect(outcome).not.toHaveProperty("Next");
  await expectOnlyFirst(opened, outcome);
  const offsetsMs = [-700_000, -60_000, 60_000, 700_000];
  const planned = offsetsMs.map((offsetMs) => isPlannedBelow(store, 16, clock.wallMs() + offsetMs));
  expect(planned).toEqual([false, true, true, false]);
});

test("a rule that denies a further item keeps it", async () => {
  const opened = await open();
  const token = `key_prefix "q/" { policy = "write" }\nkey "${opened.keys[1]}" { policy = "deny" }`;
  await expectOnlyFirst(opened, await opened.json(opened.shared, token));
});

test.each(["/v1/kv/", "/v1/queue/ack/"])("a further item that is blocked under %s stays", async (route) => {
  const opened = await open();
  const server = new Server(opened.world.context, serverEndpoints());
  const send = clientOf(server, undefined, [route + opened.keys[2]]);
  await expectOnlyFirst(opened, JSON.parse((await send(opened.shared)).text));
});

test("a further session that cannot claim leaves the others alone", async () => {
  const opened = await open();
  await opened.world.createSession("deleting", { Behavior: "delete" });
  await opened.json(`PUT kv/${opened.keys[4]}?acquire=deleting`);
  await expectOnlyFirst(opened, await opened.json(opened.shared + opened.also(4, "deleting")));
});

test("an invalid request changes nothing", async () => {
  const { world, first, also, shared, status } = await open();
  for (const line of [
    shared.replace("&next", ""),
    shared.replace(/q\/\d+/u, "plain"),
    first + also(1).repeat(32),
    first + also(1, ""),
    first + also(1).replace(".", "-"),
    first + also(1).replace("=0", "=/"),
  ]) {
    expect(await world.text(line)).toMatch(/^400 .*also/u);
  }
  expect(await status()).toMatchObject({ Ready: 2, Claimed: 3 });
  expect(JSON.parse(await world.text(first + also(1).repeat(31))).Also).toHaveLength(31);
});

test("the leader accepts only a bounded number of items of the queue that the permission covers", async () => {
  const { world, keys } = await open();
  const [Key = "", other = ""] = keys;
  for (const [Also, problem] of [
    [[{ Key: `secret/${other}`, Session: "y" }], "several queues"],
    [[{ Key: other, Session: "" }], "missing session"],
    [Array.from({ length: 32 }, () => ({ Key: other, Session: "y" })), "more than 32"],
  ] as const) {
    const request = { ...AdvanceRequest.zero, Datacenter: "dc1", Key, Session: "x", Also } as never;
    expect(await rejection(world.rpc.call(queueAdvance, request))).toThrow(problem);
  }
});

test("the audit log names each item, and marks those that were not acknowledged", () => {
  const [one, two] = [1, 2].map((number) => String(number).padStart(sequenceDigits, "0"));
  const ack = { method: "PUT", path: `/v1/queue/ack/q/${one}`, search: `next&also=${two}.y` };
  expect(reachedKeys(ack)).toEqual([{ key: "q/000", isPrefix: true }]);

  const objects = (request: object, reply?: object) => [
    ...(callObjects.get(queueAdvance.name)?.(request, reply) ?? []),
  ];
  const request = { Key: `q/${one}`, Also: [{ Key: `q/${two}` }] };
  const done = AdvanceReply.make({ Status: "done" });
  const [first, second] = [one, two].map((number) => ({ verb: "ack", kind: "key", name: `q/${number}` }));
  expect<unknown>(objects(request)).toEqual([first, second]);
  expect<unknown>(objects(request, done)).toEqual([first, { ...second, skipped: true }]);
  expect<unknown>(objects(request, { Status: "failed", Also: [done] })).toEqual([
    { ...first, skipped: true },
    second,
  ]);
  expect(objects({ ...request, Also: null })).toEqual([]);
});

import { expect, spyOn, test } from "bun:test";
import { receiptLifetimeMs, receiptsBytesMax, receiptsMax } from "../../domain/kv-limits.ts";
import { must } from "../../lib/assert.ts";
import { pause } from "../../lib/async/pause.ts";
import { wallMs } from "../../lib/clock.ts";
import { serverEndpoints } from "../../server/server-endpoints.ts";
import { Server } from "../../server/server.ts";
import { IdempotencyGate } from "../../server/txn/idempotency-gate.ts";
import { testPool } from "../../server/testing/kit.ts";
import { StateStore } from "../../state/store/store.ts";
import { receipts, recordReceipt, shrinkReceipts } from "../../state/txn/receipts.ts";
import { DirEntry } from "../../wire/kv/structs.ts";
import { txnApply } from "../../wire/rpc/methods.ts";
import { TxnRequest, TxnResponse, TxnResult } from "../../wire/txn/structs.ts";
import { CoordinationWorld as World } from "../testing/coordination-world.ts";
import { clientOf } from "../testing/in-process.ts";

const add = "PUT kv/k?add=1&ttl=100h&idempotency-key=a";

test("a repeated write returns the first response, and stays out of the log", async () => {
  const world = await World.open();
  const send = () =>
    Promise.all([
      world.send(add, ""),
      world.send("PUT kv/q/?sequence&idempotency-key=b", "job"),
      world.send("PUT txn?idempotency-key=c", [{ KV: { Verb: "add", Key: "k", Delta: 5 } }]),
    ]);
  const first = await send();
  await world.text("DELETE kv/?recurse");
  const { lastIndex } = world.context.consensus.status();
  expect(first.map(({ status }) => status)).toEqual([200, 200, 200]);
  expect(await send()).toEqual(first);
  expect(world.context.consensus.status().lastIndex).toBe(lastIndex);
});

test("a repetition joins a write that is not committed yet", async () => {
  const world = await World.open();
  const { consensus } = world.context;
  const propose = consensus.propose.bind(consensus);
  spyOn(consensus, "propose").mockImplementation((bytes) =>
    pause(world.clock, 50).then(() => propose(bytes)),
  );
  const both = [await world.start(add), await world.start(add)];
  await world.clock.pass(100);
  expect(both.map(({ text }) => text)).toEqual(["1", "1"]);
});

test("refuses another request, an invalid key, and a token without permission", async () => {
  const world = await World.open();
  await world.text(add);
  for (const other of [add.replace("=1", "=2"), add.replace("/k", "/j"), add.replace("100h", "1h")]) {
    expect(await world.text(other)).toStartWith("422");
  }
  for (const invalid of [add.slice(0, -1), add + "a".repeat(128)]) {
    expect(await world.text(invalid)).toStartWith("400");
  }
  expect(await world.text(add, "", 'key "k" { policy = "read" }')).toStartWith("403");
  expect(await world.text(add, "", 'key "k" { policy = "write" }')).toBe("1");
});

test("a failed write leaves its key unused, and values that were read are not stored", async () => {
  const world = await World.open();
  await world.text("PUT kv/k", "text");
  expect(await world.text(add)).toStartWith("409");
  await world.text("DELETE kv/k");
  expect(await world.text(add)).toBe("1");
  const ops = [{ KV: { Verb: "add", Key: "k", Delta: 1 } }, { KV: { Verb: "get", Key: "k" } }];
  await world.text("PUT txn?idempotency-key=t", ops);
  expect(await world.text("PUT txn?idempotency-key=t", ops)).toMatch(/^422 .* was applied/u);
  expect(await world.text("GET kv/k?raw")).toBe("2");
});

test("a key survives a snapshot and a clock step, and then expires", async () => {
  const [first, second] = [await World.open(), await World.open()];
  await first.text("PUT namespace", { Name: "team" });
  const writes = [add, `${add}&ns=team`];
  for (const write of writes) await first.text(write);
  await second.clock.pass(3 * receiptLifetimeMs);
  await second.context.consensus.restore((await first.context.consensus.snapshot()).state);
  for (const write of writes) expect(await second.text(write)).toBe("1");
  spyOn(first.clock, "wallMs").mockReturnValue(wallMs(2_000_000_000_000));
  await first.clock.pass(receiptLifetimeMs - 100);
  expect(await first.text(add)).toBe("1");
  await first.clock.pass(100);
  await first.text("PUT kv/other?add=1&idempotency-key=b");
  expect(receipts.scan(first.store).size).toBe(1);
  for (const write of writes) expect(await first.text(write)).toBe("2");
});

test("a server that leads again honors the keys of the leader in between", async () => {
  const world = await World.open();
  const { consensus } = world.context;
  await world.text("PUT kv/other?idempotency-key=b");
  await world.clock.pass(2 * receiptLifetimeMs);
  // Each server has its own gate, whose time continues from the last receipt.
  const successor = new Server(
    { ...world.context, idempotencyGate: new IdempotencyGate() },
    serverEndpoints(),
  );
  expect((await clientOf(successor)(add, "")).text).toBe("1");
  const status = consensus.status();
  spyOn(consensus, "status").mockReturnValue({ ...status, term: status.term + 2 });
  expect(await world.text(add)).toBe("1");
});

test("refuses a plain write that differs only in one parameter", async () => {
  const world = await World.open();
  const put = (params: string) => world.text(`PUT kv/k?idempotency-key=a&${params}`, "v");
  expect(await put("ttl=1h")).toBe("true");
  const entry = await world.entry();
  for (const other of ["", "ttl=2h", "ttl=1h&flags=1", "ttl=1h&cas=0"]) {
    expect(await put(other)).toStartWith("422");
  }
  expect(await world.entry()).toEqual(entry);
});

test("works beside an older server", async () => {
  const world = await World.open();
  const member = testPool.localMember();
  world.members.push({ ...member, name: "old", tags: { ...member.tags, ft_proconsul: "7" } });
  expect([await world.text(add), await world.text(add)]).toEqual(["1", "1"]);
});

test("a namespace evicts only its own receipts, and a write over its quota leaves none", async () => {
  const world = await World.open();
  await world.text("PUT namespace", { Name: "team", Quota: { Keys: 1 } });
  await world.text(add);
  const team = world.store.storeOf("team");
  await world.text(`PUT kv/${"k".repeat(60_000)}?add=1&ns=team&idempotency-key=large`);
  const large = receipts.all(team)[0]?.Response;
  for (let Index = 1_000; Index < 1_300; Index += 1) {
    const Idempotency = { ID: String(Index), Digest: "", TimeMs: 0 };
    recordReceipt(team, TxnRequest.make({ Idempotency }), TxnResponse.make({ ...large, Index }));
  }
  expect(receipts.bytes(team)).toBeWithin(receiptsBytesMax - 100_000, receiptsBytesMax + 1);
  expect(await world.text(add)).toBe("1");
  for (let at = 0; at < 2; at += 1) expect(await world.text(`${add}&ns=team`)).toMatch(/quota/iu);
}, 60_000);

test("the number of receipts is bounded", () => {
  const store = new StateStore();
  for (let Index = 1; Index <= receiptsMax + 1; Index += 1) {
    const Idempotency = { ID: String(Index), Digest: "", TimeMs: 0 };
    recordReceipt(store, TxnRequest.make({ Idempotency }), TxnResponse.make({ Index }));
  }
  expect([receipts.scan(store).size, receipts.has(store, "1")]).toEqual([receiptsMax, false]);
}, 60_000);

/** Records the receipts of other callers' writes, with the time and the rules of the first one. */
function flood(world: World, { count, resultCount = 0 }: { count: number; resultCount?: number }): void {
  const { TimeMs, OutlastsResults } = must(receipts.all(world.store)[0], "a write has a receipt");
  const Results = Array.from({ length: resultCount }, () => TxnResult.make({ KV: DirEntry.zero }));
  for (let Index = 1_000; Index < 1_000 + count; Index += 1) {
    const Idempotency = { ID: String(Index), Digest: "", TimeMs, OutlastsResults };
    recordReceipt(world.store, TxnRequest.make({ Idempotency }), TxnResponse.make({ Index, Results }));
  }
}

test("large responses evict older results, but not their keys", async () => {
  const world = await World.open();
  await world.text(add);
  flood(world, { count: 600, resultCount: 128 });

  expect(receipts.bytes(world.store)).toBeWithin(receiptsBytesMax - 100_000, receiptsBytesMax + 1);
  expect(receipts.get(world.store, "1599")?.Response?.Results).toHaveLength(128);
  expect(await world.text(add)).toMatch(/^422 .* was applied/u);
  expect(await world.text("GET kv/k?raw")).toBe("1");
});

test("beside an older server, receipts are evicted as that one does it", async () => {
  const world = await World.open();
  const member = testPool.localMember();
  world.members.push({ ...member, name: "old", tags: { ...member.tags, ft_proconsul: "15" } });
  await world.text(add);
  flood(world, { count: 600, resultCount: 128 });
  Array.from(shrinkReceipts(world.store, 2_000, 1_000_000));

  expect(receipts.all(world.store).filter(({ Response }) => Response === null)).toEqual([]);
});

test.each([
  "PUT kv/k?add=1&ttl=100h&idempotency-key=b",
  "PUT kv/k?cas=0&idempotency-key=b",
  "DELETE kv/k?idempotency-key=b",
  "PUT txn?idempotency-key=b",
])("%s is refused if a quota has evicted keys of its age", async (line) => {
  const [first, world] = [await World.open(), await World.open()];
  await first.text(add);
  flood(first, { count: 20, resultCount: 1 });
  Array.from(shrinkReceipts(first.store, 2_000, 5_000));
  expect(receipts.scan(first.store).size).toBe(21);
  Array.from(shrinkReceipts(first.store, 2_000, 1_000));
  await world.context.consensus.restore((await first.context.consensus.snapshot()).state);
  const body = line.includes("txn") ? [{ KV: { Verb: "add", Key: "k", Delta: 1 } }] : "";
  const repeat = (age: string): Promise<string> => world.text(`${line}&idempotency-age=${age}`, body);

  expect(await repeat("1ms")).toStartWith("500 The write may have been applied");
  await world.clock.pass(60_000);
  expect(await repeat("50s")).toStartWith("500 The write may have been applied");
  expect(await world.text("GET kv/k?raw")).toBe("1");
  expect(await repeat("40s")).not.toStartWith("500");
});

test("a repetition whose key the limit has evicted is refused, and so is one beyond the lifetime", async () => {
  const world = await World.open();
  expect(await world.text(`${add}&idempotency-age=10m`)).toStartWith("500");
  expect([await world.text(`${add}&idempotency-age=1s`), await world.text(add)]).toEqual(["1", "1"]);
  flood(world, { count: receiptsMax });

  expect(receipts.scan(world.store).size).toBe(receiptsMax);
  expect(await world.text(`${add}&idempotency-age=1s`)).toStartWith("500 The write may have been applied");
  expect(await world.text("GET kv/k?raw")).toBe("1");
}, 60_000);

test("a repeated check-and-set succeeds without a write, within permissions and quotas", async () => {
  const world = await World.open();
  await world.text("PUT namespace", { Name: "team", Quota: { Keys: 1 } });
  const cas = "PUT kv/k?cas=0&ttl=1h&idempotency-key=a";
  await world.text("PUT kv/other?ns=team");
  expect(await world.text(cas, "first")).toBe("true");
  await world.text("PUT kv/k", "second");
  for (let at = 0; at < 2; at += 1) {
    expect([await world.text(cas, "first"), await world.text(`${cas}b`)]).toEqual(["true", "false"]);
    expect(await world.text(`${cas}&ns=team`, "first")).toBe(await world.text("PUT kv/k?cas=0&ns=team"));
  }
  expect(await world.text(cas, "other")).toStartWith("422");
  expect(await world.text(cas, "first", 'key "k" { policy = "read" }')).toStartWith("403");
  expect(await world.text("GET kv/k?raw")).toBe("second");
});

test("a repeated acknowledgement succeeds, and only for the item's session", async () => {
  const world = await World.open();
  const key = JSON.parse(await world.text("PUT kv/q/?sequence")) as string;
  const ack = `PUT queue/ack/${key}?idempotency-key=a&session=`;
  expect(await world.text(ack)).toStartWith("400");
  await world.text("PUT queue/claim/q/?session=a");
  expect(await world.text(`${ack}b`)).toBe("false");
  expect([await world.text(`${ack}a`), await world.text(`${ack}a`)]).toEqual(["true", "true"]);
  expect(await world.text(`${ack}a`, "", 'key_prefix "" { policy = "read" }')).toStartWith("403");
  expect(await world.entry(key)).toBeUndefined();
});

test("a receipt's digest does not identify the value", async () => {
  const world = await World.open();
  for (const key of "ab") await world.text(`PUT kv/q/?sequence&idempotency-key=${key}`, "secret");
  expect(new Set(receipts.all(world.store).map(({ Digest }) => Digest)).size).toBe(2);
});

test("a transaction without a write leaves no receipt", async () => {
  const world = await World.open();
  await world.rpc.call(txnApply, TxnRequest.make({ Datacenter: "dc1", IdempotencyKey: "a" }));
  expect(receipts.all(world.store)).toEqual([]);
});

/** Runs the client over one transport, and exits with an error if it misbehaves. */
import assert from "node:assert/strict";
import { tour } from "../support/client-tour.mjs";

const { bundle, options, prefix, isFullSize } = JSON.parse(process.argv[2]);
const client = await import(bundle);
const consul = new client.Consul(options);
const times = (length, work) => Promise.all(Array.from({ length }, (_, at) => work(at)));

async function rawValues() {
  const key = `${prefix}/raw`;
  for (const body of [Uint8Array.of(255, 0, 254), "\uFEFFa\uFFFD", ""]) {
    await consul.put("/v1/kv/{key}", { key, body });
    assert.deepEqual(await consul.get("/v1/kv/{key}", { key, raw: true }), body);
  }
  const watch = consul.watch("/v1/kv/{key}", { key, raw: true, wait: "5m" });
  for (const body of [Uint8Array.of(254), Uint8Array.of(255)]) {
    await consul.put("/v1/kv/{key}", { key, body });
    assert.deepEqual((await watch.next()).value, body);
  }
}

/** The keyring takes a body with each method. An unframed one would also spoil the next request. */
async function bodiesOfEachMethod() {
  const path = "/v1/operator/keyring";
  const keys = async () => Object.keys((await consul.get(path))[0].Keys);
  const [primary] = await keys();
  const body = { Key: btoa(prefix.padEnd(32)) };
  await consul.post(path, { body });
  await consul.put(path, { body: { Key: primary } });
  assert.equal((await keys()).length, 2);
  await consul.delete(path, { body });
  assert.deepEqual(await keys(), [primary]);
}

async function exceedBudget(caller, count) {
  const kv = caller.kv.prefix(`${prefix}/many/`);
  const lock = await caller.lock(`${prefix}/held`);
  const watches = await times(count, (at) => kv.watch(String(at), { onError: assert.fail }));
  await times(count, (at) => watches[at].next());
  const changes = times(count, async (at) => assert.equal((await watches[at].next()).value, "x"));
  await times(count, (at) => kv.put(String(at), "x"));
  await changes;
  assert.equal(lock.signal.aborted, false);
  await lock.release();
}

async function pollStreams(small) {
  const key = `${prefix}/streamed`;
  const streams = await times(3, () => small.stream([`kv:${key}`], { onError: assert.fail }));
  await times(3, (at) => streams[at].next());
  await small.kv.put(key, "x");
  await times(3, async (at) => assert.equal((await streams[at].next()).value.key, key));
  await times(3, (at) => streams[at].return());
}

async function repeatWrites() {
  const queue = consul.queue(`${prefix}/jobs`);
  const [key, again] = await times(2, () => queue.push(1, { idempotencyKey: prefix }));
  const item = await queue.claim();
  assert.deepEqual([again, item.key], [key, key]);
  await item.ack();
}

const small = new client.Consul({ ...options, maxConnections: 4 });
const [seen] = await Promise.all([
  tour(client, options, `tour-${prefix}`),
  rawValues(),
  bodiesOfEachMethod(),
  isFullSize ? exceedBudget(consul, 210) : exceedBudget(small, 8),
  repeatWrites(),
  pollStreams(small),
  times(4, () => small.barrier(`${prefix}/barrier`, 4)),
  times(2, () => small.withLock(`${prefix}/turns`, () => undefined)),
]);
console.log(seen);

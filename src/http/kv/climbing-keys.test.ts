import { expect, spyOn, test } from "bun:test";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { DirEntry, KVSRequest } from "../../wire/kv/structs.ts";
import { kvsApply, kvsGet } from "../../wire/rpc/methods.ts";
import { inNamespace } from "../../wire/rpc/namespaces.ts";
import { CoordinationWorld as World } from "../testing/coordination-world.ts";

const Key = "app/../x";
const refusal =
  '400 Keys with a segment "." or ".." are refused by agent configuration: ' +
  'to create "app/../x", set http_config.reject_kv_path_traversal = false';

/** Writes the key past the HTTP API, as a Consul agent does. */
function store(world: World, namespace = ""): Promise<unknown> {
  const DirEnt = DirEntry.make({ Key: utf8ByteString(Key) });
  return world.rpc.call(inNamespace(kvsApply, namespace), KVSRequest.make({ Op: "set", DirEnt }));
}

test.each<[string, unknown]>([
  [`PUT kv/${Key}`, "1"],
  [`PUT kv/${Key}?acquire=a`, "1"],
  [`PUT kv/${Key}?acquire=a&queue=0s`, "1"],
  [`PUT kv/${Key}?add=1`, ""],
  ["PUT barrier/app%2F..%2Fx?session=a&count=1", ""],
  ["PUT txn", [{ KV: { Verb: "set", Key: "a" } }, { KV: { Verb: "set", Key } }]],
  ["PUT kv-batch", { Verb: "set", Key }],
])("%s writes a climbing key only if it is stored", async (line, body) => {
  const world = await World.open();
  expect([await world.text(line, body), await world.text("GET kv/?keys")]).toEqual([refusal, "[]"]);

  await store(world);
  expect((await world.send(line, body)).status).toBe(200);
});

test("a deleted climbing key does not return, and a sequence creates none", async () => {
  const world = await World.open();
  await store(world);
  expect(await world.text(`PUT kv/${Key}?sequence`)).toBe(refusal);
  expect(await world.text(`DELETE kv/${Key}`)).toBe("true");

  expect(await world.text(`PUT kv-history/revert?key=${Key}&version=1`)).toBe(refusal);
  expect(await world.text(`PUT kv/${Key}?renew=1s`)).toBe("false");
});

test("a key in one namespace does not admit it to another", async () => {
  const world = await World.open();
  await world.text("PUT namespace", { Name: "a" });
  await store(world, "a");
  const write = (Namespace: string, line = "PUT txn"): Promise<string> =>
    world.text(line, [{ KV: { Verb: "set", Key, Namespace } }]);

  expect(await write("a")).toStartWith('{"Results"');
  expect(await write("default", "PUT txn?ns=a")).toBe(refusal);
});

test("a batch reads a climbing key once, however many lines write it", async () => {
  const world = await World.open();
  await store(world);
  using calls = spyOn(world.rpc, "call");

  const line = `${JSON.stringify({ Verb: "set", Key })}\n`;
  expect(await world.text("PUT kv-batch", line.repeat(50))).toEndWith("has two operations");
  expect(calls.mock.calls.filter(([method]) => method.name === kvsGet.name)).toHaveLength(1);
});

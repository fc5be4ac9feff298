import { expect, test } from "bun:test";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { streamRead } from "../../wire/rpc/stream-methods.ts";
import { StreamRequest } from "../../wire/structs/stream.ts";
import { HttpWorld } from "../testing/world.ts";

test.each([
  ["health:web", "", true],
  ["checks:any", "", true],
  ["health:other", "", false],
  ["checks:any", 'node_prefix "" { policy = "read" }', false],
])(
  "a stream of %s with the rules %j resumes without a deregistered check's output",
  async (topic, Token, isReset) => {
    const world = new HttpWorld();
    const read = async (MinQueryIndex: number) => {
      const request = {
        Topics: [utf8ByteString(topic)],
        Resume: true,
        MinQueryIndex,
        MaxQueryTime: 1,
        Token,
      };
      const reply = await world.rpc.call(streamRead, StreamRequest.make({ Datacenter: "dc1", ...request }));
      expect(JSON.stringify(reply.Events)).not.toContain("secret");
      return reply.Snapshot;
    };
    const node = { Node: "N", Address: "127.0.0.1" };
    const Check = { CheckID: "c", Name: "c", ServiceID: "web", Output: "secret" };
    await world.send("PUT catalog/register", node);
    await world.send("PUT catalog/register", { ...node, Service: { Service: "web" }, Check });
    await world.send("PUT catalog/register", { ...node, NodeMeta: { a: "b" } });
    await world.send("PUT catalog/deregister", { Node: "N", ServiceID: "web" });

    const last = world.store.changes.lastIndex;
    expect([await read(last - 3), await read(last - 2), await read(last - 1)]).toEqual([
      isReset,
      isReset,
      false,
    ]);
  },
);

test("a stream resumes across the updates of a check that is still registered", async () => {
  const world = new HttpWorld();
  const node = { Node: "n", Address: "127.0.0.1" };
  for (const Output of ["a", "b", "c"]) {
    await world.send("PUT catalog/register", { ...node, Check: { CheckID: "c", Name: "c", Output } });
  }
  const request = { Topics: [utf8ByteString("checks:any")], Resume: true, MinQueryIndex: 1 };
  const reply = await world.rpc.call(streamRead, StreamRequest.make({ Datacenter: "dc1", ...request }));
  expect(reply).toMatchObject({ Snapshot: false, Events: [{}, {}] });
});

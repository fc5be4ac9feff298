import { expect, test } from "bun:test";
import { NodeService } from "../definitions/service.ts";
import { MsgpackWriter } from "../msgpack/writer.ts";
import { decodeMsgpack, encodeMsgpack } from "./codec.ts";

const roundTrip = (row: NodeService): NodeService =>
  decodeMsgpack(NodeService, encodeMsgpack(NodeService, row));

test("decoded rows share their empty structs", () => {
  const row = roundTrip(NodeService.make({ ID: "web", Proxy: structuredClone(NodeService.zero.Proxy) }));
  expect(row.Proxy).toBe(NodeService.zero.Proxy);
});

test("a field without a zero value counts as set", () => {
  expect(roundTrip(NodeService.make({ Namespace: "team" })).Namespace).toBe("team");
});

test.each([false, true])("the shared zero has the bytes of a copy (sparse: %p)", (isSparse) => {
  const [shared, copied] = [NodeService.zero, structuredClone(NodeService.zero)].map((row) => {
    const writer = Object.assign(new MsgpackWriter(), { isSparse });
    NodeService.encode(writer, row);
    return writer.take();
  });
  expect(shared).toEqual(copied);
});

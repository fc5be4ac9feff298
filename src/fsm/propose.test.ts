import { decode } from "@msgpack/msgpack";
import { expect, test } from "bun:test";
import { utf8ByteString } from "../lib/bytes/byte-string.ts";
import { NodeService } from "../wire/definitions/service.ts";
import { decodeMsgpack, encodeMsgpack } from "../wire/schema/codec.ts";
import { RegisterRequest } from "../wire/structs/catalog.ts";
import { DirEntry } from "../wire/kv/structs.ts";
import { TxnKVOp, TxnOp, TxnRequest } from "../wire/txn/structs.ts";
import { registerCommand } from "./catalog/catalog-commands.ts";
import { encodeCommand } from "./propose.ts";
import { txnCommand } from "./txn/commands.ts";

test("a transaction's entry omits zero fields, and decodes to the same request", () => {
  const DirEnt = DirEntry.make({ Key: utf8ByteString("a"), Value: new Uint8Array() });
  const request = TxnRequest.make({ Ops: [TxnOp.make({ KV: TxnKVOp.make({ Verb: "set", DirEnt }) })] });
  const body = encodeCommand(txnCommand, request).subarray(1);
  expect(decode(body)).toEqual({ Ops: [{ KV: { Verb: "set", DirEnt: { Key: "a", Value: "" } } }] });
  expect(decodeMsgpack(TxnRequest, body)).toEqual(request);
});

test("a registration's entry keeps empty collections, zero structs and the empty peer name of format 2", () => {
  const Service = NodeService.make({ ID: "web", Tags: [], Meta: {} });
  const request = RegisterRequest.make({ Node: "n", Service });
  const body = encodeCommand(registerCommand, request).subarray(1);
  expect(decode(body)).toMatchObject({
    PeerName: "",
    Service: { Tags: [], Meta: {}, Proxy: {}, Connect: {} },
  });
  expect(body.length).toBeLessThan(encodeMsgpack(RegisterRequest, request).length / 3);
  expect(decodeMsgpack(RegisterRequest, body)).toEqual(request);
});

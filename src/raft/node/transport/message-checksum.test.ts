import { expect, test } from "bun:test";
import { logIndex, term } from "../../../domain/log-index.ts";
import { LogChecksum } from "../../../wire/checksums/structs.ts";
import { serverId } from "../../core/entry.ts";
import type { RaftRequest } from "../../core/messages.ts";
import { configurationOf } from "../../core/testing/cluster.ts";
import { decodeRequest, encodeRequest } from "./message-codec.ts";

test("a snapshot request with every field gets a checksum as its sixteenth", () => {
  const message: RaftRequest = {
    kind: "installSnapshot",
    header: { protocolVersion: 3, id: serverId("n1"), address: "n1:8300", clusterId: "0123456789abcdef" },
    term: term(2),
    leader: "n1:8300",
    lastLogIndex: logIndex(9),
    lastLogTerm: term(2),
    configuration: configurationOf("n1"),
    configurationIndex: logIndex(1),
    sizeBytes: 5,
    crc: new Uint8Array(8),
    checksums: [LogChecksum.zero],
  };
  const body = encodeRequest(message).subarray(1);
  expect([...body.subarray(0, 3)]).toEqual([0xde, 0, 16]);
  expect(decodeRequest(message.kind, body)).toEqual(message);
  body[12]! ^= 1;
  expect(() => decodeRequest(message.kind, body)).toThrow("checksum");
});

/** Fuzz targets for wire protocols and on-disk formats. */
import { createHash } from "node:crypto";
import { gunzipSync, gzipSync } from "node:zlib";
import { configurationCodec } from "../../../src/raft/node/configuration-codec.ts";
import { decodeEntry, entryCodec } from "../../../src/raft/node/entry-codec.ts";
import {
  decodeReply,
  decodeRequest,
  encodeRequest,
  requestKindOf,
} from "../../../src/raft/node/transport/message-codec.ts";
import { snapshotMetaCodec } from "../../../src/raft/node/snapshot-meta.ts";
import { serverId } from "../../../src/raft/core/entry.ts";
import { parsePeersJson } from "../../../src/raft/node/peers-json.ts";
import { decodeRecord, decodeRecordHead } from "../../../src/runtime/raft-store/segments/record.ts";
import { monotonicMs } from "../../../src/lib/clock.ts";
import { decodeMessage } from "../../../src/wire/dns/decode.ts";
import { encodeMessage } from "../../../src/wire/dns/encode.ts";
import { parseSimpleQuery } from "../../../src/dns/simple-query.ts";
import { FrameReader } from "../../../src/dns/frames.ts";
import { decodeGrpcMessage, GrpcFrames } from "../../../src/wire/grpc/framing.ts";
import { HealthRequest } from "../../../src/wire/grpc/health.ts";
import { ChunkedDecoder } from "../../../src/wire/http/chunked.ts";
import { RequestHeadParser } from "../../../src/wire/http/request-head.ts";
import { MsgpackReader } from "../../../src/wire/msgpack/reader.ts";
import { MsgpackWriter } from "../../../src/wire/msgpack/writer.ts";
import { decodeProto } from "../../../src/wire/protobuf/decode.ts";
import { PairReader, readRequestHeader, readResponseHeader } from "../../../src/wire/rpc/framing.ts";
import { readTar } from "../../../src/wire/snapshot/read-tar.ts";
import { decodeSubscribeRequest } from "../../../src/wire/subscribe/messages.ts";
import { defaultYamuxOptions } from "../../../src/wire/yamux/options.ts";
import { YamuxSession } from "../../../src/wire/yamux/session.ts";
import { pure, pureText, refusable, utf8, type FuzzTargetPlan } from "../target.ts";
import { vectorsOf } from "../../recordings.ts";
import { vectorBytes } from "../vectors.ts";
import { writeTar } from "../../../src/wire/snapshot/testing/write-tar.ts";
import { readFullArchive } from "../../../src/wire/snapshot/testing/whole-archive.ts";
import { collectBytes, type ByteSource } from "../../../src/lib/bytes/byte-stream.ts";

const pairBytesMax = 1024 * 1024;
const raftBytes = (): readonly Uint8Array[] => [
  ...vectorBytes("raft.json"),
  ...vectorBytes("raft_capture.json"),
];
const rpcBytes = (): readonly Uint8Array[] => [
  ...vectorBytes("rpc.json"),
  ...vectorBytes("snapshot_rpc.json"),
];
const yamuxBytes = (): readonly Uint8Array[] => vectorBytes("yamux.json");

/** Synchronous implementations, so that their promises settle immediately. */
const plainTools = {
  gzip: async function* (pieces: ByteSource) {
    yield new Uint8Array(gzipSync(await collectBytes(pieces)));
  },
  gunzip: async function* (packed: AsyncIterable<Uint8Array> | Iterable<Uint8Array>) {
    yield new Uint8Array(gunzipSync(Buffer.concat(await Array.fromAsync(packed))));
  },
  sha256: () => {
    const hash = createHash("sha256");
    return { add: async (bytes: Uint8Array) => void hash.update(bytes), hex: () => hash.digest("hex") };
  },
};

async function* once(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}

function archives(): readonly Uint8Array[] {
  return vectorsOf<{ readonly tgz_base64?: string }>("fsm_snapshot.json").flatMap(({ tgz_base64: text }) =>
    text === undefined ? [] : [new Uint8Array(gunzipSync(Buffer.from(text, "base64")))],
  );
}

/** Queries with and without EDNS, and a response with a compression pointer loop. */
export const dnsSeeds = (): readonly Uint8Array[] =>
  [
    "00070100000100000000000003776562077365727669636506636f6e73756c0000010001",
    "0007010000010000000000010377656207736572766963650" +
      "6636f6e73756c000021000100002910000000000000" +
      "0c0008000800011800c0000200",
    "00070100000100000000000001310131013001320" + "7696e2d61646472046172706100000c0001",
    "000781800001000100000000c00c00010001c00c000100010000000000040a000001",
  ].map((hex) => Uint8Array.from(Buffer.from(hex, "hex")));

const headSeed = utf8("GET /v1/kv/a?index=1 HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\nX-Consul-Token: t");

/** All decoders except gossip's. */
export const wireTargets: readonly FuzzTargetPlan[] = [
  pure({ name: "msgpack", form: "msgpack", seeds: rpcBytes }, (input) => {
    const reader = new MsgpackReader(input);
    while (!reader.atEnd) reader.skip();
  }),
  pure({ name: "rpc-pairs", form: "msgpack", seeds: rpcBytes }, (input) => {
    const reader = new PairReader(pairBytesMax);
    for (let at = 0; at < input.length; at += 7) {
      reader.push(input.slice(at, at + 7));
      while (reader.take() !== undefined);
    }
  }),
  pure({ name: "rpc-request-header", form: "msgpack", seeds: rpcBytes }, (input) => {
    readRequestHeader(new MsgpackReader(input));
  }),
  pure({ name: "rpc-response-header", form: "msgpack", seeds: rpcBytes }, (input) => {
    readResponseHeader(new MsgpackReader(input));
  }),
  {
    name: "yamux",
    form: "bytes",
    open: () => ({ seeds: yamuxBytes(), run: runYamux }),
  },
  pure({ name: "raft-request", form: "msgpack", seeds: raftBytes }, (input) => {
    const kind = requestKindOf(input[0] ?? 0);
    if (kind === undefined) return;
    const request = decodeRequest(kind, input.subarray(1));
    encodeRequest(request);
  }),
  pure({ name: "raft-reply", form: "msgpack", seeds: raftBytes }, (input) => {
    for (const kind of ["appendEntries", "requestVote", "timeoutNow", "installSnapshot"] as const)
      decodeReply(kind, input);
  }),
  pure(
    { name: "raft-entry", form: "msgpack", seeds: () => [...raftBytes(), ...vectorBytes("fsm_log.json")] },
    (input) => {
      const entry = decodeEntry(input);
      entryCodec.encode(new MsgpackWriter(), entry);
    },
  ),
  pure({ name: "raft-configuration", form: "msgpack", seeds: raftBytes }, (input) => {
    configurationCodec.encode(configurationCodec.decode(input));
  }),
  pure(
    { name: "journal-record", form: "bytes", seeds: () => [...raftBytes(), new Uint8Array(64)] },
    (input) => {
      const nonce = input.slice(8, 16);
      const head = decodeRecordHead(input, nonce);
      // A valid header, by chance or by design.
      if (head !== undefined) decodeRecord(input, { ...head, operations: head.operations % 64 }, entryCodec);
    },
  ),
  pureText(
    {
      name: "raft-snapshot-meta",
      words: [
        "{",
        "}",
        "[",
        "]",
        '"',
        ":",
        ",",
        "Index",
        "Term",
        "Configuration",
        "Peers",
        "CRC",
        "Size",
        "ID",
        "Version",
        "null",
        "-1",
        "1e400",
        "18446744073709551615",
      ],
      seeds: [
        '{"Version":1,"ID":"2-10-1","Index":10,"Term":2,"Peers":"ka4xMjcuMC4wLjE6ODMwMA==","Configuration":{"Servers":[{"Suffrage":0,"ID":"a","Address":"b:1"}]},"ConfigurationIndex":1,"Size":3,"CRC":"AAAAAAAAAAA="}',
      ],
    },
    (input) => void snapshotMetaCodec.parse(input),
  ),
  pureText(
    {
      name: "raft-peers-json",
      words: ["[", "]", "{", "}", '"id"', '"address"', '"non_voter"', ":", ",", "true", '"a"', '"b:1"'],
      seeds: ['[{"id":"a","address":"b:1","non_voter":false}]', '["b:1"]'],
    },
    (input) => {
      parsePeersJson(input);
      parsePeersJson(input, { servers: [{ id: serverId("a"), address: "b:1", suffrage: "voter" }] });
    },
  ),
  pure(
    {
      name: "tar",
      form: "bytes",
      seeds: () => [...archives(), writeTar([{ name: "a", bytes: utf8("x") }], 1)],
    },
    (input) => {
      Array.fromAsync(readTar(once(input)), ({ bytes }) => Array.fromAsync(bytes)).catch(onlyRefusals);
    },
  ),
  pure({ name: "snapshot-archive", form: "bytes", seeds: archives }, (input) => {
    // Tries the input gzipped, so that it reaches the tar reader, and raw.
    for (const archive of [new Uint8Array(gzipSync(input, { level: 1 })), input])
      readFullArchive(plainTools, archive).catch(onlyRefusals);
  }),
  pure({ name: "dns", form: "bytes", seeds: dnsSeeds }, (input) => {
    parseSimpleQuery(input, "udp");
    parseSimpleQuery(input, "tcp");
    const message = decodeMessage(input);
    for (const compress of [true, false]) encodeMessage(message, { compress });
  }),
  pure({ name: "dns-frames", form: "bytes", seeds: dnsSeeds }, (input) => {
    const reader = new FrameReader();
    for (let at = 0; at < input.length; at += 5) reader.push(input.slice(at, at + 5));
  }),
  pure(
    { name: "protobuf", form: "bytes", seeds: () => [utf8("\b\u0001\u0012\u0003web\u001a\u0001t")] },
    (input) => {
      decodeProto(input);
      decodeSubscribeRequest(input);
    },
  ),
  pure({ name: "grpc-frame", form: "bytes", seeds: () => [utf8("\0\0\0\0\u0003abc")] }, (input) => {
    refusable(() => decodeGrpcMessage(input));
    for (const message of new GrpcFrames(pairBytesMax).push(input)) HealthRequest.decode(message);
  }),
  pure(
    {
      name: "http-head",
      form: "text",
      words: [
        "GET",
        " ",
        "/",
        "HTTP/1.1",
        "HTTP/1.0",
        "\r\n",
        "\n",
        "Host: x",
        "Content-Length: 5",
        "Transfer-Encoding: chunked",
        ":",
        "\t",
        "%zz",
        "?",
        "*",
        "http://h/",
      ],
      seeds: () => [headSeed],
    },
    (input) => {
      new RequestHeadParser().parse(Buffer.from(input).toString("latin1"));
    },
  ),
  pure(
    {
      name: "http-chunks",
      form: "text",
      words: ["5\r\n", "0\r\n", "\r\n", "hello", ";x=1", "ffffffffffff", "Trailer: x", "\n"],
      seeds: () => [utf8("5\r\nhello\r\n0\r\n\r\n"), utf8("3;a=b\r\nabc\r\n0\r\nT: 1\r\n\r\n")],
    },
    (input) => {
      const decoder = new ChunkedDecoder();
      for (let at = 0; at < input.length && !decoder.isDone; at += 3)
        decoder.push(input.subarray(at, at + 3), []);
    },
  ),
];

/** Ignores decode and zlib errors. Anything else surfaces as an unhandled rejection. */
function onlyRefusals(error: unknown): void {
  if (
    error instanceof Error &&
    "code" in error &&
    (error.code === "decode" || String(error.code).startsWith("Z_"))
  )
    return;
  throw error;
}

/** Feeds the input to a session in each role and consumes all received data. */
function runYamux(input: Uint8Array): void {
  for (const role of ["acceptor", "dialler"] as const) {
    const session = new YamuxSession(role, defaultYamuxOptions, monotonicMs(0));
    if (role === "dialler") session.open(monotonicMs(0));
    for (let at = 0; at < input.length; at += 11) {
      session.receive(input.slice(at, at + 11), monotonicMs(at));
      for (const event of session.takeEvents()) {
        if (event.kind === "data") session.consume(event.streamId, event.bytes.length);
      }
      session.takeOutput();
    }
    session.tick(monotonicMs(60_000));
    session.takeOutput();
  }
}

/** Fuzz targets for the server: request codecs, endpoints, the FSM and the listeners. */
import type { Rpc, RpcMethod } from "../../../src/wire/rpc/method.ts";
import { ProconsulError } from "../../../src/lib/errors.ts";
import { StateStore } from "../../../src/state/store/store.ts";
import type { DnsReply } from "../../../src/dns/resolver-deps.ts";
import { decodeMsgpack, encodeMsgpack } from "../../../src/wire/schema/codec.ts";
import * as gossipMethods from "../../../src/wire/rpc/gossip-methods.ts";
import * as methods from "../../../src/wire/rpc/methods.ts";
import * as operatorMethods from "../../../src/wire/rpc/operator-methods.ts";
import * as queryMethods from "../../../src/wire/rpc/prepared-query-methods.ts";
import * as statusMethods from "../../../src/wire/rpc/status-methods.ts";
import * as streamMethods from "../../../src/wire/rpc/stream-methods.ts";
import { decodeMessage } from "../../../src/wire/dns/decode.ts";
import { encodeMessage } from "../../../src/wire/dns/encode.ts";
import { ServerRecycler, type FuzzServer } from "../fuzz-server.ts";
import { toError } from "../to-error.ts";
import { gossipPackets } from "./gossip.ts";
import { dnsSeeds } from "./wire.ts";
import { pure, refusable, type FuzzTargetPlan } from "../target.ts";
import { vectorsOf } from "../../recordings.ts";
import { vectorBytes } from "../vectors.ts";
import { stateMachine } from "../../../src/fsm/state-machine.ts";
import { completeCommand } from "../../../src/ports/consensus.ts";

type AnyMethod = RpcMethod<unknown, unknown>;

const allMethods: readonly AnyMethod[] = [
  methods,
  operatorMethods,
  queryMethods,
  statusMethods,
  gossipMethods,
  streamMethods,
]
  .flatMap((module) => Object.values(module) as unknown[])
  .filter(
    (one): one is AnyMethod =>
      typeof one === "object" && one !== null && "request" in one && "reply" in one && "name" in one,
  )
  .toSorted((a, b) => (a.name < b.name ? -1 : 1));

interface RpcVector {
  readonly method: string;
  readonly request_header_hex?: string;
  readonly request_body_hex?: string;
}

const hexBytes = (text = ""): Uint8Array => Uint8Array.from(Buffer.from(text, "hex"));

/** Returns requests prefixed with a method index byte: recorded ones, and an empty one per method. */
function requestSeeds(): readonly Uint8Array[] {
  return allMethods.flatMap((method, number) => {
    const recorded = vectorsOf<RpcVector>("rpc.json").filter((one) => one.method === method.name);
    const bodies = recorded.map(({ request_body_hex }) => hexBytes(request_body_hex));
    const empty = refusable(() => decodeMsgpack(method.request, Uint8Array.of(0x80)));
    const requests = empty === undefined ? [] : [encodeMsgpack(method.request, empty)];
    return [...bodies, ...requests].map((body) => Uint8Array.from([number, ...body]));
  });
}

function methodOf(input: Uint8Array): AnyMethod {
  return allMethods[(input[0] ?? 0) % allMethods.length] as AnyMethod;
}

function listenerTarget(
  name: string,
  seeds: () => readonly Uint8Array[],
  send: (server: FuzzServer, input: Uint8Array) => void,
): FuzzTargetPlan {
  return {
    name,
    form: "msgpack",
    open: () => {
      const worlds = new ServerRecycler();
      return { seeds: seeds(), run: (input) => worlds.run((server) => send(server, input)) };
    },
  };
}

const frame = (
  type: number,
  flags: number,
  o: { readonly stream: number; readonly length: number },
): Uint8Array => {
  const header = new DataView(new ArrayBuffer(12));
  header.setUint8(1, type);
  header.setUint16(2, flags);
  header.setUint32(4, o.stream);
  header.setUint32(8, o.length);
  return new Uint8Array(header.buffer);
};

function rpcStreams(): readonly Uint8Array[] {
  const calls = vectorsOf<RpcVector>("rpc.json").flatMap(
    ({ request_header_hex: header, request_body_hex: body }) =>
      header === undefined || body === undefined
        ? []
        : [Uint8Array.from([...hexBytes(header), ...hexBytes(body)])],
  );
  return [
    ...calls.map((call) => Uint8Array.from([0, ...call])),
    ...calls.map((call) =>
      Uint8Array.from([
        4,
        ...frame(1, 1, { stream: 1, length: 0 }),
        ...frame(0, 0, { stream: 1, length: call.length }),
        ...call,
      ]),
    ),
    ...[...vectorBytes("raft.json"), ...vectorBytes("raft_capture.json", /request_hex/)].map((one) =>
      Uint8Array.from([1, ...one]),
    ),
    ...vectorBytes("snapshot_rpc.json", /request_hex/),
  ];
}

/** Skipped: gRPC uses the runtime's HTTP/2 server, which runs on real time. */
const grpcByte = 8;

const seedLog = (): readonly Uint8Array[] => vectorBytes("fsm_log.json", /data_hex/);
export function stateBytes(): readonly Uint8Array[] {
  const store = new StateStore();
  const machine = stateMachine(store);
  seedLog().forEach((command, at) => refusable(() => completeCommand(machine.apply(at + 1, command))));
  const chunks = [...machine.snapshot()].flatMap((chunk) => [...chunk]);
  return [Uint8Array.from(chunks), ...vectorBytes("fsm_snapshot.json", /hex/)];
}

export const serverTargets: readonly FuzzTargetPlan[] = [
  pure({ name: "rpc-request", form: "msgpack", seeds: requestSeeds }, (input) => {
    const { name, request: codec } = methodOf(input);
    const request = decodeMsgpack(codec, input.subarray(1));
    const again = decodeMsgpack(codec, encodeMsgpack(codec, request));
    if (!Bun.deepEquals(request, again))
      throw new Error(`${name}: what was written is not what is read back`);
  }),
  pure(
    { name: "rpc-reply", form: "msgpack", seeds: () => vectorBytes("rpc.json", /reply|response/) },
    (input) => {
      for (const { reply } of allMethods) refusable(() => encodeMsgpack(reply, decodeMsgpack(reply, input)));
    },
  ),
  listenerTarget("endpoints", requestSeeds, (server, input) => {
    const method = methodOf(input);
    const request = refusable(() => decodeMsgpack(method.request, input.subarray(1)));
    const rpc = server.host.core?.rpc;
    if (request === undefined || rpc === undefined) return;
    callOne(server, rpc, { method, request });
  }),
  listenerTarget("door-rpc", rpcStreams, (server, input) => {
    if (input[0] !== grpcByte) server.stream(8300, input);
  }),
  listenerTarget("door-gossip-tcp", gossipPackets, (server, input) => server.stream(8301, input)),
  listenerTarget("door-gossip-udp", gossipPackets, (server, input) => server.datagram(8301, input)),
  {
    name: "dns-questions",
    form: "bytes",
    open: () => {
      const worlds = new ServerRecycler();
      return { seeds: dnsSeeds(), run: (input) => worlds.run((server) => dnsQuestion(server, input)) };
    },
  },
  {
    name: "fsm-command",
    form: "msgpack",
    open: () => {
      const machine = stateMachine(new StateStore());
      let index = 0;
      return {
        seeds: seedLog(),
        run: (input) => void refusable(() => completeCommand(machine.apply((index += 1), input))),
      };
    },
  },
  {
    name: "state-bin",
    form: "msgpack",
    open: () => {
      const machine = stateMachine(new StateStore());
      return {
        seeds: stateBytes(),
        run: (input) => {
          if (refusable(() => (machine.restore(input), true)) === undefined) return;
          // A restored state must produce a restorable snapshot.
          const bytes = Uint8Array.from([...machine.snapshot()].flatMap((chunk) => [...chunk]));
          stateMachine(new StateStore()).restore(bytes);
        },
      };
    },
  },
];

/** Calls an RPC method as a peer would, and cancels a blocking query. */
function callOne(
  server: FuzzServer,
  rpc: Rpc,
  { method, request }: { readonly method: AnyMethod; readonly request: unknown },
): void {
  const leave = new AbortController();
  let failure: Error | undefined;
  const onResponse = [
    (reply: unknown): void => {
      try {
        encodeMsgpack(method.reply, reply);
      } catch (error) {
        failure = toError(error);
      }
    },
    (error: unknown): void => {
      if (!(error instanceof ProconsulError)) failure = toError(error);
    },
  ] as const;
  server.act(() => void rpc.call(method, request, leave.signal).then(...onResponse));
  server.pass(50);
  leave.abort();
  server.pass(10);
  if (failure !== undefined) throw failure;
}

const clientOf = {
  udp: { network: "udp", address: "10.0.9.9" },
  tcp: { network: "tcp", address: "10.0.9.9" },
} as const;

/** Queries over UDP and TCP, trying the synchronous path first as the DNS server does. */
function dnsQuestion(server: FuzzServer, input: Uint8Array): void {
  const resolver = server.resolver();
  let failure: Error | undefined;
  for (const client of [clientOf.udp, clientOf.tcp]) {
    void resolver.shortcut(input, client.network);
    const question = refusable(() => decodeMessage(input));
    if (question === undefined) continue;
    const onResponse = (reply: DnsReply): void => {
      if (reply.kind === "message") refusable(() => encodeMessage(reply.message, { compress: true }));
    };
    const rejected = (error: unknown): void => void (failure = toError(error));
    server.act(() => void resolver.answer(question, input, client).then(onResponse).catch(rejected));
  }
  server.pass(20);
  if (failure !== undefined) throw failure;
}

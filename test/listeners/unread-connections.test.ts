/** Sends without reading to each listener. The agent must stop reading or drop the client, and keep serving others. */
import { expect, test } from "bun:test";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { encode } from "@msgpack/msgpack";
import { streamEncode } from "dns-packet";
import { endStream, frame, preface, requestFrame, uint32 } from "../../src/runtime/http/testing/http2.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { encodeFrame, frameFlag, frameType } from "../../src/wire/yamux/frame.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { httpsCertificates } from "../../tools/harness/http2-proxy.ts";

/** Includes garbage. Without a bound, a flood takes 500 MB or more. */
const grownMbMax = 320;
const sentBytesMax = 500_000_000;
const messagesMax = 200_000;
/** A write that takes this long counts as held back. On a busy host, that only ends a flood early. */
const heldBackMs = 300;

const plain = (port: number) => connect(port, "127.0.0.1");
const secure = ({ httpsPort: port }: AgentProcess, protocol: string) =>
  connectTls({ host: "127.0.0.1", port, ca: httpsCertificates().authority.cert, ALPNProtocols: [protocol] });
const listeners = {
  HTTP: (agent) => plain(Number(new URL(agent.httpUrl).port)),
  HTTPS: (agent) => secure(agent, "http/1.1"),
  "HTTP/2": (agent) => secure(agent, "h2"),
  DNS: (agent) => plain(agent.dnsPort),
  RPC: (agent) => plain(agent.dnsPort + 1),
  gRPC: (agent) => plain(agent.grpcPort),
} satisfies Record<string, (agent: AgentProcess) => Socket>;

const concat = (...parts: Uint8Array[]) => Buffer.concat(parts);
const repeat = (bytes: Uint8Array, count: number) => Buffer.alloc(bytes.length * count, bytes);
const always = (bytes: Uint8Array) => {
  const many = repeat(bytes, 1_000);
  return () => many;
};
const pipelined = always(Buffer.from("GET /v1/kv/small HTTP/1.1\r\nHost: a\r\n\r\n"));
const rpc = concat(encode({ ServiceMethod: "KVS.Get", Seq: 1 }), encode({ Datacenter: "dc1", Key: "large" }));
const yamux = (streamId: number) =>
  concat(encodeFrame({ type: frameType.data, flags: frameFlag.syn, streamId, length: rpc.length }), rpc);
const grpc = (id: number, path: string) =>
  requestFrame(id, `POST ${path}`, { "content-type": "application/grpc" });
const upload = (id: number) => repeat(frame("data", Buffer.alloc(16_000), { id }), 30);
const health = "/grpc.health.v1.Health/Check";
const xds = "/envoy.service.discovery.v3.AggregatedDiscoveryService/DeltaAggregatedResources";
const partialMessage = (id: number) =>
  concat(frame("data", concat(Buffer.of(0), uint32(1_000_000)), { id }), upload(id));
const controlFloods = (listener: "HTTP/2" | "gRPC"): Flood[] => [
  [listener, "pings", preface(), always(frame("ping", Buffer.alloc(8)))],
  [listener, "settings", preface(), always(frame("settings", Buffer.of()))],
  [
    listener,
    "an endless head",
    concat(preface(), frame("headers", Buffer.of(0x82), { id: 1 })),
    always(frame("continuation", Buffer.from("\0\u0001a\u0001b"), { id: 1 })),
  ],
];

/** `next` gets the odd numbers, for stream IDs. */
type Flood = [
  listener: keyof typeof listeners,
  title: string,
  first: Uint8Array,
  next: (id: number) => Uint8Array,
  count?: number,
];

const floods: Flood[] = [
  ["HTTP", "pipelined reads", Buffer.of(), pipelined],
  ["HTTPS", "pipelined reads", Buffer.of(), pipelined],
  ["HTTP/2", "large reads", preface(), (id) => requestFrame(id, "GET /v1/kv/large"), 2_000],
  ["HTTP/2", "large reads without a window", preface(0), (id) => requestFrame(id, "GET /v1/kv/large"), 2_000],
  [
    "HTTP/2",
    "streams without a window",
    preface(0),
    (id) => requestFrame(id, "GET /v1/stream?topic=kv:"),
    2_000,
  ],
  ["HTTP/2", "blocking queries", preface(), (id) => requestFrame(id, "GET /v1/kv/small?index=999999")],
  ["HTTP/2", "unfinished uploads", preface(), (id) => concat(requestFrame(id, "PUT /v1/kv/a"), upload(id))],
  ...controlFloods("HTTP/2"),
  [
    "DNS",
    "queries",
    Buffer.of(),
    always(streamEncode({ questions: [{ type: "A", name: "n1.node.consul" }] })),
  ],
  ["RPC", "pipelined reads", Buffer.of(0), always(rpc)],
  ["RPC", "a large read on each stream", Buffer.of(4), yamux, 2_000],
  [
    "RPC",
    "pings",
    Buffer.of(4),
    always(encodeFrame({ type: frameType.ping, flags: frameFlag.syn, streamId: 0, length: 1 })),
  ],
  [
    "gRPC",
    "calls without a window",
    preface(0),
    (id) => concat(grpc(id, health), frame("data", Buffer.alloc(5), { id, flags: endStream })),
  ],
  ["gRPC", "unfinished calls", preface(), (id) => concat(grpc(id, health), partialMessage(id))],
  ["gRPC", "unfinished xDS requests", preface(), (id) => concat(grpc(id, xds), partialMessage(id))],
  ...controlFloods("gRPC"),
];

async function flood(socket: Socket, [, , first, next, count = messagesMax]: Flood): Promise<void> {
  socket.write(first);
  for (let at = 0; at < count && socket.bytesWritten < sentBytesMax && !socket.destroyed; at += 1) {
    if (socket.write(next(2 * at + 1))) continue;
    const drained = once(socket, "drain", { signal: AbortSignal.timeout(heldBackMs) });
    if (
      !(await drained.then(
        () => true,
        () => false,
      ))
    )
      return;
  }
}

/** Checks every thread, since the main thread also sleeps while it waits for an HTTP thread. */
function isAsleep(pid: number): boolean {
  try {
    const tasks = `/proc/${pid}/task`;
    return readdirSync(tasks).every((id) => readFileSync(`${tasks}/${id}/stat`, "utf8").includes(") S "));
  } catch {
    // A thread has just ended.
    return false;
  }
}

const cases = floods.flatMap((one) => {
  const [listener, title] = one;
  const crossesThreads = listener.startsWith("HTTP") && /reads|streams|uploads/u.test(title);
  return (crossesThreads ? [0, 1] : [0]).map((threads) => ({ listener, title, threads, one }));
});

test.skipIf(process.platform !== "linux").each(cases)(
  "$listener: $title, with $threads HTTP threads",
  async ({ listener, threads, one }) => {
    const extra = ["-log-level=error", `-hcl=http_config { threads = ${threads} }`];
    await using agent = await startAgent(undefined, { https: "open", extra });
    const put = async (key: string, bytes: number) =>
      (await fetch(`${agent.httpUrl}/v1/kv/${key}`, { method: "PUT", body: randomBytes(bytes) })).text();
    const proc = (name: string) => readFileSync(`/proc/${agent.pid}/${name}`, "utf8");
    const peakMb = () => Number(/VmHWM:\s+(\d+)/u.exec(proc("status"))?.[1]) / 1024;
    await Promise.all([put("large", 500_000), put("small", 1_000)]);
    const beforeMb = peakMb();
    const socket = listeners[listener](agent).on("error", () => undefined);
    await once(socket, "encrypted" in socket ? "secureConnect" : "connect");
    await flood(socket.pause(), one);
    let sleepCount = 0;
    await until("the agent rests", () => (sleepCount = isAsleep(agent.pid) ? sleepCount + 1 : 0) >= 3);
    expect(peakMb() - beforeMb).toBeLessThan(grownMbMax);
    expect(await put("other", 1)).toStartWith("true");
    socket.destroy();
  },
  180_000,
);

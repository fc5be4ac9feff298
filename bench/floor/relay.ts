/**
 * The floor of the production benchmark: an agent's socket reads and writes, without any other work.
 *
 *     bun bench/floor/relay.ts -config-file FILE
 *
 * The client agent sends a frame to the first server over TLS for each request. That server passes a write on to the
 * other two, and replies once one has. Frames and responses have the size of real ones. Nothing is parsed or stored.
 * With an HTTPS port, the client agent is also the floor of `bench/https.ts`.
 */
import { readFileSync } from "node:fs";
import { createServer, type Socket } from "node:net";
import { join } from "node:path";
import { connect, createServer as createTlsServer } from "node:tls";
import { serveHttp2 } from "./http2-agent.ts";

interface Config {
  readonly bind_addr: string;
  readonly data_dir: string;
  readonly server?: true;
  readonly ports?: { readonly https: number };
  readonly tls: { readonly defaults: Readonly<Record<"ca_file" | "cert_file" | "key_file", string>> };
}

const config = JSON.parse(readFileSync(process.argv.at(-1) ?? "", "utf8")) as Config;
const { ca_file, cert_file, key_file } = config.tls.defaults;
const credentials = { ca: readFileSync(ca_file), cert: readFileSync(cert_file), key: readFileSync(key_file) };
const hostAt = (number: number): string => config.bind_addr.replace(/\d+$/u, String(number));

/** A frame begins with its length and its kind. */
function frameOf(kind: number, length: number): Buffer {
  const frame = Buffer.alloc(length, kind);
  frame.writeUInt16BE(length);
  return frame;
}

function exchangeOf(
  kind: number,
  replyBytes: number,
  responseBytes: number,
): Record<"request" | "reply" | "response", Buffer> {
  const response = `HTTP/1.1 200 OK\r\nContent-Length: ${responseBytes}\r\n\r\n${"x".repeat(responseBytes)}`;
  return { request: frameOf(kind, 160), reply: frameOf(kind, replyBytes), response: Buffer.from(response) };
}

const [write, key, health] = [exchangeOf(0, 64, 130), exchangeOf(1, 200, 370), exchangeOf(2, 3_800, 950)];
/** A value of 256 KiB takes several frames. */
const [large, largeFrameCount] = [exchangeOf(3, 32_768, 0), 8];
const exchanges = [write, key, health, large];

/** Calls `onFrame` with the kind of each frame. Returns a function that sends one, with one write per turn. */
function exchangeFrames(socket: Socket, onFrame: (kind: number) => void): (frame: Buffer) => void {
  let rest: Buffer = Buffer.alloc(0);
  socket.setNoDelay().on("error", () => undefined);
  socket.on("data", (chunk: Buffer) => {
    const bytes = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
    let at = 0;
    for (; at + 2 < bytes.length && at + bytes.readUInt16BE(at) <= bytes.length; at += bytes.readUInt16BE(at))
      onFrame(bytes.readUInt8(at + 2));
    rest = bytes.subarray(at);
  });
  const unsent: Buffer[] = [];
  return (frame) => {
    if (unsent.push(frame) === 1) setImmediate(() => socket.write(Buffer.concat(unsent.splice(0))));
  };
}

type Call = (frame: Buffer, onReply: () => void) => void;

async function dial(host: string): Promise<Call> {
  for (;;) {
    const socket = connect({ host, port: 8300, servername: "localhost", ...credentials });
    const isOpen = await new Promise((resolve) => {
      socket.once("secureConnect", () => resolve(true)).once("error", () => resolve(false));
    });
    if (isOpen === true) {
      const waiting: (() => void)[] = [];
      const send = exchangeFrames(socket, () => waiting.shift()?.());
      return (frame, onReply) => {
        waiting.push(onReply);
        send(frame);
      };
    }
    await Bun.sleep(50);
  }
}

function serveRpc(followers: readonly Call[]): void {
  createTlsServer({ ...credentials, requestCert: true }, (socket) => {
    const send = exchangeFrames(socket, (kind) => {
      const { request, reply } = exchanges[kind] ?? write;
      if (reply !== write.reply || followers.length === 0) return send(reply);
      let replyCount = 0;
      for (const call of followers) call(request, () => (replyCount++ === 0 ? send(reply) : undefined));
    });
  }).listen(8300, config.bind_addr);
}

/** Takes each chunk that begins with a method for one request. */
function serveHttp(call: Call): void {
  createServer({ noDelay: true }, (socket) => {
    socket.on("error", () => undefined);
    socket.on("data", (bytes: Buffer) => {
      const start = bytes.toString("latin1", 0, 9);
      const exchange = start.startsWith("PUT /") ? write : start === "GET /v1/k" ? key : health;
      if (start.startsWith(" /", 3)) call(exchange.request, () => socket.write(exchange.response));
    });
  }).listen(8500, config.bind_addr);
}

function serveHttps(call: Call): void {
  const byKind = { write, key, health, large };
  serveHttp2(config.bind_addr, {
    credentials,
    healthFile: join(config.data_dir, "../health.json"),
    relay: (kind, onReply) => {
      if (kind === "large")
        for (let at = 1; at < largeFrameCount; at += 1) call(large.request, () => undefined);
      call(byKind[kind].request, onReply);
    },
  });
}

if (config.server === true) {
  serveRpc(config.bind_addr === hostAt(1) ? [await dial(hostAt(2)), await dial(hostAt(3))] : []);
  serveHttp((_, onReply) => onReply());
} else {
  const call = await dial(hostAt(1));
  if (config.ports !== undefined) serveHttps(call);
  serveHttp(call);
}

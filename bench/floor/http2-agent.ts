/** The HTTPS listener of `relay.ts`: `node:http2` with responses that are rendered and compressed in advance. */
import { readFileSync } from "node:fs";
import { createSecureServer, type OutgoingHttpHeaders, type ServerHttp2Stream } from "node:http2";
import type { SecureContextOptions } from "node:tls";
import { gzipSync } from "node:zlib";

/** As in Consul. */
const gzipBytesMin = 1_400;

interface Response {
  readonly fields: OutgoingHttpHeaders;
  readonly body: Buffer;
}

interface Http2AgentOptions {
  readonly credentials: SecureContextOptions;
  /** File with a real response to a health query. It is read at the first one. */
  readonly healthFile: string;
  /** Exchanges frames with the server. */
  relay(kind: "write" | "key" | "large" | "health", onReply: () => void): void;
}

function render(json: string, index: number): Response {
  const isGzip = json.length >= gzipBytesMin;
  const body = isGzip ? gzipSync(json) : Buffer.from(json);
  const fields = {
    "content-type": "application/json",
    "content-length": body.length,
    ...(isGzip && { "content-encoding": "gzip" }),
    vary: "Accept-Encoding",
    "x-consul-default-acl-policy": "deny",
    "x-consul-index": index,
    "x-consul-knownleader": "true",
    "x-consul-lastcontact": 0,
    "x-consul-query-backend": "blocking-query",
  };
  return { fields, body };
}

function renderEntry(Key: string, value: Buffer, index: number): Response {
  const Value = value.toString("base64");
  const entry = { LockIndex: 0, Key, Flags: 0, Value, CreateIndex: 1, ModifyIndex: index };
  return render(JSON.stringify([entry]), index);
}

function send(stream: ServerHttp2Stream, { fields, body }: Response): void {
  if (stream.destroyed || stream.closed) return;
  stream.respond(fields);
  stream.end(body);
}

/** Stores only `app/large` and `app/watched`. All other keys have one fixed value. */
export function serveHttp2(host: string, options: Http2AgentOptions): void {
  const written = render("true", 1);
  const small = renderEntry("app/0", Buffer.alloc(256, "0"), 1);
  let [large, watched, index] = [small, small, 1];
  let health: Response | undefined;
  const waiting: ServerHttp2Stream[] = [];
  const store = (path: string, chunks: readonly Buffer[]): void => {
    if (path.endsWith("/large")) large = renderEntry("app/large", Buffer.concat(chunks), 1);
    if (!path.endsWith("/watched")) return;
    watched = renderEntry("app/watched", Buffer.concat(chunks), (index += 1));
    // An agent sends an RPC for each blocking query.
    for (const stream of waiting.splice(0)) options.relay("key", () => send(stream, watched));
  };
  const read = (stream: ServerHttp2Stream, path: string): void => {
    if (path.startsWith("/v1/health/")) {
      const response = (health ??= render(readFileSync(options.healthFile, "utf8"), 1));
      options.relay("health", () => send(stream, response));
    } else if (path.endsWith("/large")) options.relay("large", () => send(stream, large));
    else if (!path.includes("/watched")) options.relay("key", () => send(stream, small));
    else if (path.endsWith(`index=${index}`)) waiting.push(stream);
    else options.relay("key", () => send(stream, watched));
  };
  const limits = { settings: { maxConcurrentStreams: 2_048 }, maxSessionMemory: 192 };
  const server = createSecureServer({ ...options.credentials, ...limits, requestCert: true });
  server.on("stream", (stream: ServerHttp2Stream, { ":method": method, ":path": path = "" }) => {
    stream.on("error", () => undefined);
    if (method === "GET") return read(stream, path);
    const chunks: Buffer[] = [];
    const complete = (): void => {
      send(stream, written);
      store(path, chunks);
    };
    stream
      .on("data", (chunk: Buffer) => chunks.push(chunk))
      .on("end", () => options.relay("write", complete));
  });
  server.listen(8501, host);
}

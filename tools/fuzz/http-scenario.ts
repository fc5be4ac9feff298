/** Fuzzes one HTTP connection: the responses must be complete, in order and independent of packet boundaries. */
import { createHash } from "node:crypto";
import { BodyTooLargeError, DecodeError } from "../../src/lib/errors.ts";
import { seededRng, type Rng } from "../../src/lib/rng.ts";
import type { HttpRequest, HttpResponse } from "../../src/http/types.ts";
import { HttpConnection } from "../../src/runtime/http/connection.ts";
import { HttpDate } from "../../src/runtime/http/date.ts";
import { Retention } from "../../src/lib/retention/retention.ts";
import { Gzip } from "../../src/runtime/http/gzip.ts";
import { FakeSocket } from "./fake-socket.ts";
import { SyncEventLoop } from "./sync-event-loop.ts";
import { LastResponse } from "../../src/runtime/http/last-response.ts";
import { FieldRenderer } from "../../src/wire/http/response-head.ts";

const headBytesMax = 8 * 1024;
const bodyBytesMax = 2_000;
/** Inputs whose result depends on timing: whether an unwanted body is drained depends on how much has arrived. */
const dependsOnTime = /100-continue|content-length:[ \t]*\d{6}/i;
const refusals: ReadonlySet<string> = new Set(["400", "417", "431", "501", "505"]);
const shared = {
  refused: (): void => undefined,
  headBytesMax,
  unreadMs: 300_000,
  date: new HttpDate(),
  gzip: new Gzip(new Retention()),
};

/** Throws if the responses are malformed or depend on how the input was split. */
export function runHttpScenario(input: Uint8Array): void {
  const seed = createHash("sha1").update(input).digest().readUInt32BE(0);
  const rng = seededRng(seed);
  const full = answersTo(input, () => input.length);
  const cuts = [(): number => 1 + rng.below(40), (): number => (rng.chance(1, 2) ? 1 : 1 + rng.below(700))];
  for (const cut of cuts) {
    const cutAnswers = answersTo(input, cut, rng);
    if (Bun.deepEquals(full, cutAnswers) || dependsOnTime.test(Buffer.from(input).toString("latin1")))
      continue;
    throw new Error(`${JSON.stringify(full)} in one piece, ${JSON.stringify(cutAnswers)} in many`);
  }
}

/** With `rng`, the client sometimes applies backpressure. */
function answersTo(input: Uint8Array, cut: () => number, rng?: Rng): readonly string[] {
  const turns = new SyncEventLoop();
  const socket = new FakeSocket();
  const connection = new HttpConnection(
    socket.asSocket,
    { ...shared, fields: new FieldRenderer(), last: new LastResponse(), repeats: undefined },
    { app: handle, defer: turns.defer },
  );
  for (let at = 0; at < input.length;) {
    const end = at + Math.max(1, cut());
    socket.feed(input.subarray(at, end));
    at = end;
    if (rng?.chance(1, 8) === true) socket.writableNeedDrain = true;
    turns.run();
    if (rng?.chance(1, 3) === true) socket.drain();
    turns.run();
  }
  socket.drain();
  turns.run();
  socket.half();
  turns.run();
  connection.end();
  socket.destroy();
  turns.run();
  return readAnswers(socket.taken());
}

/** Responds immediately, later, in chunks or never, depending on the path. Reads any body first, as handlers do. */
function handle(request: HttpRequest): HttpResponse | Promise<HttpResponse> {
  const hasBody =
    request.header("content-length") !== undefined || request.header("transfer-encoding") !== undefined;
  return hasBody ? respondWithBody(request) : responseTo(request, "");
}

async function respondWithBody(request: HttpRequest): Promise<HttpResponse> {
  try {
    const body = await request.body(bodyBytesMax);
    return await responseTo(request, Buffer.from(body).toString("hex"));
  } catch (error) {
    if (error instanceof BodyTooLargeError) return respond(request, 413, "too large");
    if (error instanceof DecodeError) return respond(request, 400, "malformed");
    throw error;
  }
}

function responseTo(request: HttpRequest, body: string): HttpResponse | Promise<HttpResponse> {
  const text = `${request.method} ${request.path}?${request.search} ${body}`;
  if (request.path.startsWith("/none")) return respond(request, 204, "");
  if (request.path.startsWith("/wait"))
    return new Promise((resolve) => {
      request.signal.addEventListener("abort", () => resolve(respond(request, 200, "gone")));
    });
  if (request.path.startsWith("/later")) return Promise.resolve(respond(request, 200, text));
  if (request.path.startsWith("/pieces")) return { ...respond(request, 200, text), body: pieces(text) };
  return respond(request, 200, text);
}

function respond(request: HttpRequest, status: number, body: string): HttpResponse {
  return { status, headers: { "X-Method": request.method }, body };
}

async function* pieces(text: string): AsyncGenerator<string> {
  for (let at = 0; at < text.length; at += 7) yield text.slice(at, at + 7);
}

/** Returns each response's status, with the body for a 200. Throws if one is incomplete. */
function readAnswers(bytes: Buffer): readonly string[] {
  const responses: string[] = [];
  let rest = bytes.toString("latin1");
  while (rest.length > 0) {
    const head = /^HTTP\/1\.[01] (\d{3}) [^\r\n]*\r\n((?:[^\r\n]+\r\n)*)\r\n/.exec(rest);
    if (head === null) throw new Error(`no answer: ${JSON.stringify(rest.slice(0, 80))}`);
    const [lines, status = "", fields = ""] = head;
    rest = rest.slice(lines.length);
    if (status === "100") continue;
    const { body, length } = readBody(fields, status, rest);
    rest = rest.slice(length);
    // A request with several errors is rejected for the first one seen, so all rejections compare equal.
    responses.push(status === "200" ? `200 ${body}` : refusals.has(status) ? "refused" : status);
  }
  return responses;
}

function readBody(
  fields: string,
  status: string,
  rest: string,
): { readonly body: string; readonly length: number } {
  if (/^X-Method: HEAD\r$/m.test(fields) || status === "204") return { body: "", length: 0 };
  if (/^Transfer-Encoding: chunked\r$/m.test(fields)) return readChunks(rest);
  const length = /^Content-Length: (\d+)\r$/m.exec(fields)?.[1];
  // A streamed HTTP/1.0 response ends with the connection.
  if (length === undefined) return { body: rest, length: rest.length };
  if (rest.length < Number(length)) throw new Error("an answer was cut short");
  return { body: rest.slice(0, Number(length)), length: Number(length) };
}

function readChunks(rest: string): { readonly body: string; readonly length: number } {
  let body = "";
  let at = 0;
  for (;;) {
    const size = /^([0-9a-f]+)\r\n/.exec(rest.slice(at, at + 12));
    if (size === null) throw new Error("an answer in chunks was cut short");
    const [line, digits = "0"] = size;
    const count = Number.parseInt(digits, 16);
    at += line.length;
    body += rest.slice(at, at + count);
    at += count + 2;
    if (count === 0) return { body, length: at };
  }
}

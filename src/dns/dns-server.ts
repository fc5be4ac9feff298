/**
 * DNS server: UDP and TCP on the same addresses.
 *
 * Malformed queries get an error response or are dropped, following RFC 1035 and Consul's DNS library. Responses never
 * exceed the client's size limit.
 */
import type { KeyedBuckets } from "../lib/async/keyed-buckets.ts";
import type { Clock } from "../lib/clock.ts";
import { millisecondNs, renderDuration } from "../lib/duration.ts";
import { DecodeError, ProconsulError, unlessThrown } from "../lib/errors.ts";
import type { Log } from "../lib/log.ts";
import type { Metrics } from "../lib/metrics.ts";
import type { Connection, Net, NetAddress, ServeDatagram, UdpSocket } from "../lib/net.ts";
import { decodeHeader, decodeMessage, decodeQuestion, headerBytes } from "../wire/dns/decode.ts";
import { encodeMessage } from "../wire/dns/encode.ts";
import {
  rcode,
  rcodeName,
  typeName,
  type DnsCounts,
  type DnsHeader,
  type DnsMessage,
  type DnsQuestion,
} from "../wire/dns/message.ts";
import { DnsEncodeError } from "../wire/dns/name.ts";
import { reply } from "./answers/answers.ts";
import type { DnsClient, DnsReply } from "./resolver-deps.ts";
import type { DnsResolver } from "./resolver.ts";
import { parseSimpleQuery } from "./simple-query.ts";
import { serveStream } from "./stream-questions.ts";
import { RefusalLog } from "../lib/load/refusal-log.ts";
import type { RequestTrace } from "../lib/load/request-trace.ts";
import { callerAddress } from "../lib/scheduling/callers.ts";

export interface DnsServerDeps {
  readonly net: Net;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly resolver: DnsResolver;
  /** Per-source-address rate limit for UDP; absent means unlimited. */
  readonly sources?: KeyedBuckets;
  /** Returns true if name compression is enabled. */
  readonly compression: () => boolean;
}

/** Maximum number of UDP queries in flight. Further ones are dropped, and clients retry. */
const pendingMax = 10_000;
const connectionsMax = 1_000;
/** Accepted opcodes: QUERY and NOTIFY. */
const knownOpcodes = new Set([0, 4]);
/** Labels by the header's response code. The registry finds a series by the identity of its list. */
const codeLabels = Array.from({ length: 16 }, (_, code) => [{ name: "code", value: rcodeName(code) }]);

export class DnsServer {
  readonly #deps: DnsServerDeps;
  readonly #closers: (() => void | Promise<void>)[] = [];
  readonly #connections = new Set<Connection>();
  readonly #overLimit: RefusalLog;
  #pending = 0;

  constructor(deps: DnsServerDeps) {
    this.#deps = deps;
    this.#overLimit = new RefusalLog(deps.clock, (fields) =>
      deps.log.warn("refused a connection: too many DNS connections over TCP", {
        ...fields,
        limit: connectionsMax,
      }),
    );
  }

  /** Listens on UDP and TCP. Rejects with `NetworkError` if the address cannot be bound. */
  async listen(at: NetAddress): Promise<NetAddress> {
    const { net } = this.#deps;
    const listener = await net.listen(at, (connection) => this.#accept(connection));
    this.#closers.push(() => listener.close());
    const bound = { host: at.host, port: listener.address.port };

    const serve: ServeDatagram = (bytes, from, socket) => {
      if (!this.#withinRateLimit(from)) {
        const cut = truncatedResponse(bytes);
        if (cut !== undefined) socket.send(from, cut);
        return;
      }
      if (this.#pending >= pendingMax) {
        this.#deps.metrics.count("dns.dropped");
        return;
      }

      const response = this.#respond(bytes, { network: "udp", address: from.host });
      if (response instanceof Uint8Array) return socket.send(from, response);
      this.#pending += 1;
      void response.then((answer) => {
        this.#pending -= 1;
        if (answer !== undefined) socket.send(from, answer);
      });
    };

    const bindOne = async (): Promise<UdpSocket> => {
      const socket: UdpSocket = await net.bindUdp(bound, (bytes, from) => serve(bytes, from, socket));
      return socket;
    };
    const udp = await (net.serveUdp?.(bound, serve) ?? bindOne());
    this.#closers.push(() => udp.close());
    return bound;
  }

  /**
   * Answers a query received by another transport, such as gRPC. Returns `undefined` for non-queries. Never rejects.
   */
  async ask(bytes: Uint8Array, client: DnsClient): Promise<Uint8Array | undefined> {
    return this.#respond(bytes, client);
  }

  async close(): Promise<void> {
    for (const close of this.#closers.splice(0)) await close();
    for (const connection of this.#connections) connection.destroy();
  }

  #withinRateLimit({ host }: NetAddress): boolean {
    const { sources, clock, metrics } = this.#deps;
    if (sources?.isOn !== true || sources.take(host, clock.monotonicMs())) return true;
    metrics.count("dns.limited");
    return false;
  }

  #accept(connection: Connection): void {
    if (this.#connections.size >= connectionsMax) {
      this.#deps.metrics.count("dns.dropped");
      this.#overLimit.record(connection.remote.host);
      connection.destroy();
      return;
    }
    this.#connections.add(connection);
    const client: DnsClient = { network: "tcp", address: connection.remote.host };
    serveStream(connection, {
      clock: this.#deps.clock,
      answer: (bytes) => this.#respond(bytes, client),
      closed: () => void this.#connections.delete(connection),
    });
  }

  #respond(bytes: Uint8Array, client: DnsClient): Uint8Array | Promise<Uint8Array | undefined> {
    const { load } = this.#deps.clock.slicer;
    const trace = load.begin({
      address: callerAddress(client.address),
      operation: "DNS",
      isClient: true,
      traceId: "",
    });
    const response = this.#deps.log.wants("debug")
      ? this.#resolveLogged(bytes, client)
      : this.#resolve(bytes, client);
    if (trace !== undefined) trace.bytes = bytes.length;
    if (response instanceof Uint8Array) this.#record(response, trace);
    else void response.then((answer) => this.#record(answer, trace));
    trace?.endStep();
    return response;
  }

  #record(answer: Uint8Array | undefined, trace: RequestTrace | undefined): void {
    const code = (answer?.[3] ?? rcode.formatError) & 0xf;
    if (answer !== undefined) this.#deps.metrics.count("dns.responses", 1, codeLabels[code]);
    if (trace === undefined) return;
    trace.bytes += answer?.length ?? 0;
    trace.hasFailed = code !== rcode.noError && code !== rcode.nameError;
    trace.finish();
  }

  /** Logs each response. The message and the names of its first fields are Consul's. */
  async #resolveLogged(bytes: Uint8Array, client: DnsClient): Promise<Uint8Array | undefined> {
    const { clock, log } = this.#deps;
    const startMs = clock.monotonicMs();
    const [question] = questionsOf(bytes);
    const response = await this.#resolve(bytes, client);
    const head = response && decodeHeader(response);
    if (head === undefined) return response;

    log.debug("request served from client", {
      name: question?.name,
      type: question && typeName(question.type),
      latency: renderDuration((clock.monotonicMs() - startMs) * millisecondNs),
      client: client.address,
      client_network: client.network,
      rcode: rcodeName(head.header.rcode),
      answers: head.counts.answers,
    });
    return response;
  }

  #resolve(bytes: Uint8Array, client: DnsClient): Uint8Array | Promise<Uint8Array | undefined> {
    const shortcut = this.#deps.resolver.shortcut(bytes, client.network);
    if (!(shortcut instanceof Promise)) return shortcut ?? this.answer(bytes, client);
    const resolve = (): Promise<Uint8Array | undefined> => this.answer(bytes, client);
    // The resolver hits the same failure, and reports it.
    return shortcut.then((answer) => answer ?? resolve(), resolve);
  }

  /** Like `ask`, but takes no shortcut, and leaves the query out of the load report and the log. */
  async answer(bytes: Uint8Array, client: DnsClient): Promise<Uint8Array | undefined> {
    const head = decodeHeader(bytes);
    if (head === undefined || head.header.response) return undefined;
    const request = readRequest(bytes, head);
    if (request.kind === "refused") return this.#encode(request.answer);
    try {
      const answer: DnsReply = await this.#deps.resolver.answer(request.message, bytes, client);
      return answer.kind === "bytes" ? answer.bytes : this.#encode(answer.message, request.message);
    } catch (error) {
      this.#deps.log.error("failed to respond to a query", { error: String(error) });
      return this.#encode(reply(request.message, rcode.serverFailure));
    }
  }

  #encode(answer: DnsMessage, request?: DnsMessage): Uint8Array | undefined {
    try {
      return encodeMessage(answer, { compress: this.#deps.compression() });
    } catch (error) {
      if (!(error instanceof DnsEncodeError)) throw error;
      // A name in the catalog is not a valid DNS name.
      this.#deps.log.warn("failed to respond", { error: error.message });
      return request === undefined ? undefined : this.#encode(reply(request, rcode.serverFailure));
    }
  }
}

type Request =
  | { readonly kind: "question"; readonly message: DnsMessage }
  | { readonly kind: "refused"; readonly answer: DnsMessage };

/** Decodes a query, or builds the error response for it. */
function readRequest(
  bytes: Uint8Array,
  { header, counts }: { readonly header: DnsHeader; readonly counts: DnsCounts },
): Request {
  if (!knownOpcodes.has(header.opcode)) {
    return { kind: "refused", answer: { ...failure(header, rcode.notImplemented), opcode: header.opcode } };
  }
  const isOdd = counts.questions !== 1 || counts.answers > 1 || counts.authority > 1 || counts.additional > 2;
  if (isOdd) return { kind: "refused", answer: failure(header, rcode.formatError) };
  try {
    const message = decodeMessage(bytes);
    // RFC 6891 section 6.1.3: respond with the supported EDNS version.
    if ((message.edns?.version ?? 0) > 0) {
      return { kind: "refused", answer: reply(message, rcode.badVersion) };
    }
    return { kind: "question", message };
  } catch (error) {
    if (!(error instanceof DecodeError) && !(error instanceof ProconsulError)) throw error;
    return {
      kind: "refused",
      answer: { ...failure(header, rcode.formatError), questions: questionsOf(bytes) },
    };
  }
}

/** Recovers the question from a malformed message, if possible. */
function questionsOf(bytes: Uint8Array): readonly DnsQuestion[] {
  return unlessThrown(DecodeError, () => [decodeQuestion(bytes, headerBytes).question]) ?? [];
}

function failure(header: DnsHeader, code: number): DnsMessage {
  return {
    ...header,
    response: true,
    authoritative: false,
    truncated: false,
    recursionAvailable: false,
    opcode: 0,
    rcode: code,
    questions: [],
    answers: [],
    authority: [],
    additional: [],
    edns: undefined,
  };
}

/**
 * Builds an empty response with the TC bit set, so the client retries over TCP, where it cannot spoof its address. The
 * response is never longer than the query. Returns `undefined` unless the query is simple.
 */
function truncatedResponse(question: Uint8Array): Uint8Array | undefined {
  const query = parseSimpleQuery(question, "udp");
  if (query === undefined) return undefined;
  const answer = question.slice(0, query.questionEnd);
  const isAnswerAndTruncated = 0x8200;
  const flags = isAnswerAndTruncated | query.flags;
  answer[2] = flags >> 8;
  answer[3] = flags & 0xff;
  // Zero all section counts except the question count.
  answer.fill(0, 6, 12);
  return answer;
}

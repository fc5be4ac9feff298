/** Forwards queries outside the Consul domain to recursors. Source: RFC 1035 section 7, Consul's `recursors`. */
import { shuffled } from "../lib/collections/shuffled.ts";
import { DecodeError, ProconsulError, unlessThrown } from "../lib/errors.ts";
import { failover } from "../lib/async/failover.ts";
import type { Clock } from "../lib/clock.ts";
import { parseIp, renderIp } from "../lib/ip.ts";
import type { Log } from "../lib/log.ts";
import type { Connection, Net, NetAddress } from "../lib/net.ts";
import { decodeHeader, decodeMessage } from "../wire/dns/decode.ts";
import { decompress } from "../wire/dns/decompress.ts";
import { encodeMessage } from "../wire/dns/encode.ts";
import { blankQuery, classInternet, rcode, type DnsMessage, type DnsRecord } from "../wire/dns/message.ts";
import { FrameReader, framed } from "./frames.ts";
import { RecursorLoad } from "./recursor-load.ts";
import type { DnsSettings } from "./settings.ts";
import { maxResponseBytes, type DnsNetwork } from "./answers/trim.ts";

export interface RecursorDeps {
  readonly net: Net;
  readonly clock: Clock;
  readonly log: Log;
  /** Uniform integer below `limit`. Must be unpredictable, since it generates query IDs. */
  random(limit: number): number;
}

interface Exchange {
  readonly recursor: string;
  readonly network: DnsNetwork;
  readonly timeoutMs: number;
}

const defaultPort = 53;
/** Time after which the next recursor is asked beside one that has stopped responding. */
const suspectHeadStartMs = 200;
/** Cache lifetime for the address of a recursor given by host name. */
const resolvedMs = 60_000;
const udpHeaderBytes = 8;

/** No name server answered. */
export class RecursionError extends ProconsulError {
  readonly code = "dns-recursion";
}

/** Client for the configured recursors. */
export class Recursors {
  readonly #deps: RecursorDeps;
  /** Cached addresses of recursors given by host name. */
  readonly #resolved = new Map<string, { readonly host: string; readonly atMs: number }>();
  /** Keyed by network and recursor: a firewall may pass UDP and drop TCP. */
  readonly #loads = new Map<string, RecursorLoad>();

  constructor(deps: RecursorDeps) {
    this.#deps = deps;
  }

  /**
   * Forwards a query unchanged and returns the response with the original ID. A response too large for the client is
   * replaced by a truncated one, so the client retries over TCP. Rejects with `RecursionError`.
   */
  async forward(query: Uint8Array, settings: DnsSettings, network: DnsNetwork): Promise<Uint8Array> {
    const { clock } = this.#deps;
    const { questions, edns } = decodeMessage(query);
    const bytesMax =
      maxResponseBytes({ type: questions[0]?.type ?? 0, ednsBytes: edns?.udpBytes }, network) +
      udpHeaderBytes;

    const timeoutMs = settings.recursorTimeoutMs;
    let isRetry = false;
    const attempts = this.#order(settings).map((recursor) => {
      const load = this.#loadOf(`${network} ${recursor}`);
      const state = load.state(clock.monotonicMs(), timeoutMs);
      return {
        rank: state === "silent" ? 1 : 0,
        headStartMs: state === "responsive" ? undefined : suspectHeadStartMs,
        run: async () => {
          if (!load.hasRoom(isRetry)) return this.#logFailure(recursor, "too many queries are in flight");
          isRetry = true;
          return this.#ask(query, { recursor, network, timeoutMs }, load);
        },
      };
    });

    const answer = await failover(
      clock,
      attempts.sort((a, b) => a.rank - b.rank),
    );
    if (answer === undefined) throw new RecursionError("all resolvers failed");

    if (answer.length > bytesMax) return truncate(answer);
    return settings.compression ? answer : (decompress(answer, bytesMax) ?? answer);
  }

  /**
   * Resolves an external name for each type, deduplicating the CNAME chain. Returns no records if all recursors fail.
   */
  async addresses(
    name: string,
    types: readonly number[],
    settings: DnsSettings,
  ): Promise<readonly DnsRecord[]> {
    if (settings.recursors.length === 0) return [];
    const answers = await Promise.all(types.map((type) => this.#records(name, type, settings)));
    const aliases = new Set<string>();
    return answers.flat().filter(({ name: owner, data }) => {
      if (data.kind !== "CNAME") return true;
      return !aliases.has(owner.toLowerCase()) && aliases.add(owner.toLowerCase());
    });
  }

  async #records(name: string, type: number, settings: DnsSettings): Promise<readonly DnsRecord[]> {
    const questions = [{ name, type, class: classInternet }];
    const query = encodeMessage({ ...blankQuery, questions }, { compress: false });
    let reply: DnsMessage | undefined;
    try {
      reply = decodeMessage(await this.forward(query, settings, "udp"));
      const lacksAddress = reply.truncated && reply.answers.every(({ data }) => data.kind === "CNAME");
      if (lacksAddress) reply = decodeMessage(await this.forward(query, settings, "tcp"));
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      this.#deps.log.error("all resolvers failed for name", { name, error: error.message });
    }
    return reply?.answers ?? [];
  }

  #order({ recursors, recursorStrategy: strategy }: DnsSettings): readonly string[] {
    return strategy === "sequential" ? recursors : [...shuffled(recursors, this.#deps.random)];
  }

  #loadOf(key: string): RecursorLoad {
    const load = this.#loads.get(key) ?? new RecursorLoad();
    this.#loads.set(key, load);
    return load;
  }

  /** Resolves with `undefined` if the next recursor should be asked. */
  async #ask(query: Uint8Array, to: Exchange, load: RecursorLoad): Promise<Uint8Array | undefined> {
    const { recursor } = to;
    using _ = load.begin(this.#deps.clock.monotonicMs());
    try {
      const answer = await this.#exchange(query, to);
      load.responded();
      const { rcode: code } = decodeMessage(answer);
      if (code === rcode.noError || code === rcode.nameError) return answer;
      this.#deps.log.debug("recurse failed for question", { recursor, rcode: code });
      return undefined;
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      return this.#logFailure(recursor, error.message);
    }
  }

  #logFailure(recursor: string, error: string): undefined {
    this.#deps.log.error("recurse failed", { recursor, error });
  }

  async #exchange(query: Uint8Array, to: Exchange): Promise<Uint8Array> {
    const forwarded = withId(query, this.#deps.random(0x1_0000));
    const address = await this.#addressOf(to.recursor);
    const answer =
      to.network === "udp"
        ? await this.#overUdp(forwarded, address, to.timeoutMs)
        : await this.#overTcp(forwarded, address, to.timeoutMs);
    return withId(answer, ((query[0] ?? 0) << 8) | (query[1] ?? 0));
  }

  /** Resolves a recursor, which may be given by host name. */
  async #addressOf(recursor: string): Promise<NetAddress> {
    const { host, port } = recursorAddress(recursor);
    const ip = parseIp(host);
    if (ip !== undefined) return { host: renderIp(ip), port };
    const nowMs = this.#deps.clock.monotonicMs();
    const known = this.#resolved.get(host);
    if (known !== undefined && nowMs - known.atMs < resolvedMs) return { host: known.host, port };
    const [first] = await this.#deps.net.resolve(host);
    if (first === undefined) throw new RecursionError(`${host} has no address`);
    this.#resolved.set(host, { host: first, atMs: nowMs });
    return { host: first, port };
  }

  /** Accepts only a datagram from the queried server with a matching ID and question. */
  async #overUdp(query: Uint8Array, to: NetAddress, timeoutMs: number): Promise<Uint8Array> {
    const { net, clock } = this.#deps;
    const { promise: answered, resolve: settle } = Promise.withResolvers<Uint8Array | undefined>();
    const local = { host: to.host.includes(":") ? "::" : "0.0.0.0", port: 0 };
    const socket = await net.bindUdp(local, (bytes, from) => {
      if (from.host === to.host && from.port === to.port && isAnswerTo(bytes, query)) settle(bytes);
    });
    using timer = clock.after(timeoutMs, () => settle(undefined));
    void timer;
    try {
      socket.send(to, query);
      const answer = await answered;
      if (answer === undefined) throw new RecursionError(`timed out waiting for ${to.host}`);
      return repairTruncated(answer, query);
    } finally {
      socket.close();
    }
  }

  async #overTcp(query: Uint8Array, to: NetAddress, timeoutMs: number): Promise<Uint8Array> {
    const connection = await this.#deps.net.connect(to, { timeoutMs });
    try {
      return await this.#oneAnswer(connection, query, timeoutMs);
    } finally {
      connection.destroy();
    }
  }

  #oneAnswer(connection: Connection, query: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      const frames = new FrameReader();
      const fail = (): void => {
        timer[Symbol.dispose]();
        reject(new RecursionError("the name server closed the connection, or timed out"));
      };
      const timer = this.#deps.clock.after(timeoutMs, fail);
      connection.handle({
        data: (bytes) => {
          const answer = frames.push(bytes)[0];
          if (answer === undefined || !isAnswerTo(answer, query)) return;
          timer[Symbol.dispose]();
          resolve(answer);
        },
        ended: fail,
        closed: fail,
      });
      connection.write(framed(query));
    });
  }
}

/** Parses `host` or `host:port`. */
function recursorAddress(text: string): NetAddress {
  if (parseIp(text) !== undefined) return { host: text, port: defaultPort };
  const match = /^\[?([^\]]*?)\]?(?::(\d+))?$/u.exec(text);
  return { host: match?.[1] ?? text, port: match?.[2] === undefined ? defaultPort : Number(match[2]) };
}

function withId(message: Uint8Array, id: number): Uint8Array {
  const copy = message.slice();
  copy[0] = id >> 8;
  copy[1] = id & 255;
  return copy;
}

/** Reports whether a response matches the query's ID and question. Errors and truncations may omit the question. */
function isAnswerTo(answer: Uint8Array, query: Uint8Array): boolean {
  if (answer[0] !== query[0] || answer[1] !== query[1]) return false;
  const head = decodeHeader(answer);
  if (head === undefined || !head.header.response) return false;
  try {
    const [asked] = decodeMessage(query).questions;
    const [repeated] = decodeMessage(answer).questions;
    if (repeated === undefined) return head.header.rcode !== rcode.noError || head.header.truncated;
    const isSameName = asked?.name.toLowerCase() === repeated.name.toLowerCase();
    return isSameName && asked.type === repeated.type && asked.class === repeated.class;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    // Accept the malformed response; the caller fails when it decodes it.
    return true;
  }
}

/** Some servers cut a truncated response inside a record, or after its header. Only its flags count then. */
function repairTruncated(answer: Uint8Array, query: Uint8Array): Uint8Array {
  const header = decodeHeader(answer)?.header;
  if (header?.truncated !== true) return answer;
  if (unlessThrown(DecodeError, () => decodeMessage(answer).questions[0]) !== undefined) return answer;
  return encodeMessage({ ...decodeMessage(query), ...header }, { compress: false });
}

/** Strips all records from a response and sets the TC bit. */
function truncate(answer: Uint8Array): Uint8Array {
  const { questions, edns, ...header } = decodeMessage(answer);
  const nothing = { answers: [], authority: [], additional: [] };
  return encodeMessage({ ...header, questions, ...nothing, truncated: true, edns }, { compress: true });
}

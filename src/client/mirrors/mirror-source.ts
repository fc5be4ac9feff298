/** The source of a mirror over HTTP: the change stream of Proconsul, or else blocking queries. */
import * as wireMirrors from "../../wire/mirrors/structs.ts";
import { mirrorBytesMax, mirrorEntryBytes } from "../../domain/mirrors.ts";
import { blockingQueries } from "../../lib/async/blocking-queries.ts";
import { excludingLookups } from "../../lib/async/lookups.ts";
import { displayText, utf8ByteString, type ByteString } from "../../lib/bytes/byte-string.ts";
import type { BaseClock, Clock } from "../../lib/clock.ts";
import { DecodeError } from "../../lib/errors.ts";
import {
  sourceHeartbeatMsMax,
  type MirrorSource,
  type OpenMirrorSource,
  type SourceEntry,
  type SourceEvent,
  type SourceFeed,
  type SourceSettings,
} from "../../ports/mirror-source.ts";
import { parseAddress } from "../http/address.ts";
import { ClientUseError, StatusError, TransportError } from "../http/errors.ts";
import { HttpClient, readQuery, readRequest, type ReadOptions } from "../http/http-client.ts";
import { mayBeFiltered } from "../http/indexed-read.ts";
import { RequestTimeout } from "../http/request-timeout.ts";
import { apiRoute } from "../http/route.ts";
import type { ServerEvent } from "../http/server-events.ts";
import { renderExchangeFailure } from "../http/transport-text.ts";
import type { HttpTransport, TransportOpener } from "../http/transport.ts";
import { forEachArrayItem } from "../json/array-items.ts";
import { readerOf } from "../json/derive.ts";
import { parseExactJson } from "../../lib/text/exact-json.ts";
import { toRecord } from "../json/shape.ts";
import { endOf, streamWithResume, toChange } from "../watch/follow.ts";
import { requestKey, toPair } from "../kv/kv.ts";
import { removedField, withoutLongValues } from "./long-values.ts";

const toFeed = readerOf(wireMirrors.MirrorFeed);

/** As long as the interval of a stream's heartbeats. */
const waitMs = 15_000;
/** Longest silence in a response, after its wait. */
const silenceMs = 10_000;
/** Bounds the rate of listings. */
const restMs = 10;
const probesMax = 256;
/** Age at which a filtered listing is repeated, since a change of ACLs changes no index of the keys. */
const filteredListingMs = 5 * 60_000;
/** Matches a name with an empty, `.` or `..` segment. Consul redirects its URL to that of another name. */
const redirectedName = /(?:^|\/)(?:\/|\.\.?(?:\/|$))/u;
/** Base64 and field names make a listing larger than its entries. */
const responseBytesMax = 2 * mirrorBytesMax;
/** One entry as JSON. It is parsed without a break, and may take 60 times its size. */
const entryBytesMax = 4 * 1024 * 1024;
/** Leaves room in an entry for its key. */
const valueLimits = { keptBytesMax: entryBytesMax - 16 * 1024, skippedBytesMax: responseBytesMax };
const sliceBytes = 16 * 1024;
const excludedEntry: SourceEntry = { value: new Uint8Array(), flags: 0n };
const feedBytesMax = 16 * 1024;
const feedsMax = 16_384;

export interface MirrorSourceDeps {
  readonly transports: TransportOpener;
  readonly clock: Clock;
}

export function httpMirrorSources(deps: MirrorSourceDeps): OpenMirrorSource {
  return (settings) => new HttpSource(deps, settings);
}

function rethrow(error: unknown): never {
  throw error;
}

/** Matches the response of Consul, or of an agent with Consul servers, to a route of Proconsul. */
function lacksRoute(error: unknown): boolean {
  return error instanceof StatusError && (error.status === 404 || error.status === 501);
}

function tooLarge(): DecodeError {
  return new DecodeError(`the source's prefix has more than ${mirrorBytesMax / 1024 / 1024} MiB`);
}

class HttpSource implements MirrorSource {
  readonly #clock: Clock;
  readonly #timeoutClock: BaseClock;
  readonly #transport: HttpTransport;
  readonly #client: HttpClient;
  readonly #address: string;
  readonly #prefix: string;
  readonly #exclusions: readonly ByteString[];
  #hasFeeds = true;

  constructor({ transports, clock }: MirrorSourceDeps, settings: SourceSettings) {
    const { CACert, ClientCert, PrivateKey, ServerName } = settings.tls;
    const tls = {
      authorities: CACert === "" ? undefined : [CACert],
      certificate: ClientCert || undefined,
      key: PrivateKey || undefined,
      serverName: ServerName || undefined,
      verify: true,
    };
    const address = parseAddress(settings.address, false);

    this.#clock = clock;
    this.#address = settings.address;
    this.#prefix = displayText(settings.prefix);
    this.#transport = transports.open(address.endpoint, tls);
    this.#timeoutClock = excludingLookups(clock, this.#transport.lookupMs);
    this.#exclusions = settings.exclusions;

    const send: HttpTransport["send"] = async (request) => {
      const reply = await this.#transport.send(request);
      const body = withoutLongValues(reply.body, valueLimits);
      return { status: reply.status, header: (name) => reply.header(name), body };
    };
    const transport = { send, close: () => this.#transport.close() };

    this.#client = new HttpClient(transport, {
      ...address,
      tls,
      token: settings.token,
      renderFailure: renderExchangeFailure,
      basicAuth: undefined,
      datacenter: undefined,
      namespace: settings.namespace || undefined,
      partition: undefined,
    });
  }

  [Symbol.dispose](): void {
    this.#transport.close();
  }

  async *follow(position: string, signal: AbortSignal): AsyncGenerator<SourceEvent> {
    const assembler = new CommitAssembler(this.#exclusions);
    const options = {
      topics: [`kv:${this.#prefix}`],
      after: position,
      withRows: true,
      eventBytesMax: entryBytesMax,
      consistent: true,
      clock: this.#timeoutClock,
      retry: { succeeded: () => undefined, recordFailure: rethrow },
      signal,
    };

    let heardMs: number | undefined;
    const read = (event: ServerEvent): Iterable<SourceEvent> => {
      heardMs = this.#clock.monotonicMs();
      return assembler.add(event);
    };

    try {
      for await (const event of streamWithResume(this.#client, options, read)) {
        if (event.kind !== "failure") yield event;
      }
    } catch (error) {
      // The error of a response body, such as "EOF", names neither the address nor a timeout.
      if (error instanceof TransportError && heardMs !== undefined) {
        const isSilent = this.#clock.monotonicMs() - heardMs > sourceHeartbeatMsMax;
        const reason = isSilent ? "its heartbeats stopped" : error.message;
        throw new TransportError(`lost the connection to ${this.#address}: ${reason}`, { cause: error });
      }

      if (!lacksRoute(error)) throw error;
      yield* this.#poll(signal);
    }
  }

  /** Blocks on the names of one folder, which have the index of the whole tree, so an idle source sends no values. */
  async *#poll(signal: AbortSignal): AsyncGenerator<SourceEvent> {
    if (redirectedName.test(this.#prefix)) {
      throw new ClientUseError(
        `Consul cannot list ${JSON.stringify(this.#prefix)}: a prefix must have no empty, "." or ".." segment`,
      );
    }

    let listed = { isEmpty: false, isFiltered: false, atMs: 0 };
    const list = async (): Promise<SourceEvent> => {
      const { state, isFiltered } = await this.#list(signal);
      listed = { isEmpty: state.entries.size === 0, isFiltered, atMs: this.#clock.monotonicMs() };
      return state;
    };

    const query = async (last: SourceEvent | undefined): Promise<SourceEvent> => {
      if (last === undefined) return list();
      const blocking = { index: String(Math.max(1, last.index)), waitMs, signal };
      const { index, isEmpty, isFiltered } = await this.#readHeaders(
        this.#prefix,
        { keys: "", separator: "/" },
        blocking,
      );

      // In Consul, the recursive deletion of a shorter prefix may leave the index as it is. Measured with 1.16.4.
      const isSame = index === last.index && (listed.isEmpty || !isEmpty);
      const isOld = this.#clock.monotonicMs() - listed.atMs > filteredListingMs;
      const mayShowOthers = isFiltered !== listed.isFiltered || (isFiltered && isOld);
      return isSame && !mayShowOthers ? { ...last, kind: "commit", entries: new Map() } : list();
    };

    const loop = { clock: this.#clock, signal, query, failed: rethrow, restMs: () => restMs };
    for await (const outcome of blockingQueries(loop)) if (outcome.kind === "result") yield outcome.result;
  }

  async #list(signal: AbortSignal): Promise<{ readonly state: SourceEvent; readonly isFiltered: boolean }> {
    const entries = new Entries<SourceEntry>();
    const add = (item: unknown): void => entries.add(...toEntry(item, this.#exclusions));
    return this.#bounded({ signal }, async (options) => {
      const reply = await requestKey(this.#client, this.#prefix, { ...options, query: { recurse: "" } });
      if (reply.status === 404) for await (const chunk of reply.body) void chunk;
      else await forEachArrayItem(inSlices(reply.body, this.#clock), add, entryBytesMax);
      const isFiltered = mayBeFiltered(this.#client, reply);
      if (entries.byKey.size === 0 && isFiltered) {
        throw new ClientUseError(`the token may read no key below ${JSON.stringify(this.#prefix)}`);
      }
      const index = reply.index ?? 0;
      return { state: { kind: "state", entries: entries.byKey, index, position: "" }, isFiltered };
    });
  }

  async feeds(signal: AbortSignal): Promise<readonly SourceFeed[]> {
    if (!this.#hasFeeds) return [];
    try {
      const feeds: SourceFeed[] = [];
      const add = (item: unknown): void => {
        if (feeds.length >= feedsMax) throw new DecodeError(`the source has more than ${feedsMax} feeds`);
        const feed = toFeed(item);
        feeds.push({ ...feed, Prefix: utf8ByteString(feed.Prefix), Path: utf8ByteString(feed.Path) });
      };
      await this.#bounded({ signal }, async (options) => {
        const query = { folder: this.#prefix, ...readQuery(options) };
        const request = { ...apiRoute("GET /v1/mirrors/feeds"), query, ...readRequest(options) };
        await forEachArrayItem((await this.#client.request(request)).body, add, feedBytesMax);
      });
      return feeds;
    } catch (error) {
      if (!lacksRoute(error)) throw error;
      this.#hasFeeds = false;
      return [];
    }
  }

  async lacksKeys(prefix: ByteString, signal: AbortSignal): Promise<boolean> {
    const name = displayText(prefix);
    // No key begins with a slash.
    if (redirectedName.test(name)) return name.startsWith("/");
    try {
      const { isEmpty, isFiltered } = await this.#readHeaders(name, { keys: "", separator: "/" }, { signal });
      return isEmpty && !isFiltered;
    } catch (error) {
      if (error instanceof StatusError && (error.status === 403 || error.status === 400)) return false;
      throw error;
    }
  }

  /** A read of one key tells a hidden key from a deleted one. */
  async hidesAny(keys: readonly ByteString[], signal: AbortSignal): Promise<boolean> {
    const { isFiltered } = await this.#readHeaders(this.#prefix, { keys: "", separator: "/" }, { signal });
    // Agents do not tell a request without a token that they have filtered its results.
    if (!isFiltered && !this.#client.isAnonymous) return false;
    if (isFiltered && keys.length > probesMax) return true;
    const stride = Math.ceil(keys.length / probesMax);
    for (const key of keys.filter((_, at) => at % stride === 0)) {
      if ((await this.#deniesRead(displayText(key), signal)) ?? isFiltered) return true;
    }
    return false;
  }

  /** Returns `undefined` for a key that only a transaction can name, such as one with a line feed. */
  async #deniesRead(key: string, signal: AbortSignal): Promise<boolean | undefined> {
    if (key === "" || redirectedName.test(key)) return undefined;
    try {
      await this.#readHeaders(key, {}, { signal });
      return false;
    } catch (error) {
      if (error instanceof StatusError && error.status === 403) return true;
      if (error instanceof StatusError && error.status === 400) return undefined;
      throw error;
    }
  }

  #readHeaders(
    key: string,
    query: Readonly<Record<string, string>>,
    given: ReadOptions & { readonly signal: AbortSignal },
  ): Promise<{ readonly index: number; readonly isEmpty: boolean; readonly isFiltered: boolean }> {
    return this.#bounded(given, async (options) => {
      const reply = await requestKey(this.#client, key, { ...options, query });
      for await (const chunk of reply.body) void chunk;
      return {
        index: reply.index ?? 0,
        isEmpty: reply.status === 404,
        isFiltered: mayBeFiltered(this.#client, reply),
      };
    });
  }

  /** Runs a consistent read, and ends it if the source falls silent or sends too much. */
  async #bounded<T>(
    given: ReadOptions & { readonly signal: AbortSignal },
    read: (options: ReadOptions) => Promise<T>,
  ): Promise<T> {
    using timeout = new RequestTimeout(this.#timeoutClock, given.signal, (given.waitMs ?? 0) + silenceMs);
    let bytes = 0;
    const onBytes = (count: number): void => {
      if ((bytes += count) > responseBytesMax) throw tooLarge();
      timeout.renew(silenceMs);
    };
    try {
      return await read({ ...given, consistent: true, signal: timeout.signal, onBytes });
    } catch (cause) {
      if (!timeout.signal.aborted) throw cause;
      throw new TransportError(`${this.#address} did not respond in time`, { cause });
    }
  }
}

/** Lets the leader do other work between the chunks of a fast source. */
async function* inSlices(body: AsyncIterable<Uint8Array>, clock: Clock): AsyncGenerator<Uint8Array> {
  const slicer = clock.slicer;
  for await (const chunk of body) {
    for (let at = 0; at < chunk.length; at += sliceBytes) {
      await slicer.checkpoint();
      yield chunk.subarray(at, at + sliceBytes);
    }
  }
}

/** Throws `DecodeError` for a value that is too large, unless its key is excluded. */
function toEntry(row: unknown, exclusions: readonly ByteString[]): readonly [string, SourceEntry] {
  const { Key, Value, Flags } = toPair(row);
  if (exclusions.some((one) => utf8ByteString(Key).startsWith(one))) return [Key, excludedEntry];
  if (toRecord(row)[removedField] !== undefined) {
    throw new DecodeError(
      `the value of ${JSON.stringify(Key)} is too large for a mirror: keep it below 3 MiB, or exclude the key`,
    );
  }
  return [Key, { value: Value, flags: Flags }];
}

/** The entries of one event, within the size limit. */
class Entries<Entry extends SourceEntry | null> {
  readonly byKey = new Map<ByteString, Entry>();
  #bytes = 0;

  add(key: string, entry: Entry): void {
    // The API replaces the bytes of a name that is not UTF-8, so it is not that of the stored key.
    if (key.includes("\ufffd")) return;
    this.#bytes += mirrorEntryBytes + key.length + (entry?.value.length ?? 0);
    if (this.#bytes > mirrorBytesMax) throw tooLarge();
    this.byKey.set(utf8ByteString(key), entry);
  }
}

/** Groups the events of one connection into whole snapshots and commits. */
class CommitAssembler {
  #snapshot: Entries<SourceEntry> | undefined;
  #commit = new Entries<SourceEntry | null>();
  #id = "";
  readonly #exclusions: readonly ByteString[];

  constructor(exclusions: readonly ByteString[]) {
    this.#exclusions = exclusions;
  }

  *add({ event, data, id }: ServerEvent): Generator<SourceEvent> {
    const about = data === "" ? {} : toRecord(parseExactJson(data));
    if (event === "error") throw endOf(about);
    if (event === "snapshot-begin") [this.#snapshot, this.#commit] = [new Entries(), new Entries()];
    if (event === "delete") this.#commit.add(toChange(event, about).key, null);
    if (event === "put") {
      (this.#snapshot ?? this.#commit).add(...toEntry(toChange(event, about).row, this.#exclusions));
    }
    // Only the last event of a commit has an ID. The others repeat the previous one.
    const isBoundary = id !== "" && (id !== this.#id || data === "" || event === "snapshot-end");
    if (!isBoundary) return;
    const position = { index: Number.parseInt(id, 10), position: id };
    if (!Number.isSafeInteger(position.index) || position.index < 0 || id.length > 256) {
      throw new DecodeError("the stream has an invalid event ID");
    }
    const [snapshot, commit] = [this.#snapshot, this.#commit];
    [this.#id, this.#snapshot, this.#commit] = [id, undefined, new Entries()];
    yield snapshot === undefined
      ? { kind: "commit", entries: commit.byKey, ...position }
      : { kind: "state", entries: snapshot.byKey, ...position };
  }
}

/**
 * Sends metrics to a statsd, statsite or DogStatsD daemon.
 *
 * Lines are batched for 100 ms or until a packet is full. They are dropped under backpressure or without a connection,
 * because monitoring must not slow the agent. The sink reconnects after a daemon restarts, even at another address.
 * Source: the go-metrics sinks in Consul; statsd's docs/metric_types.md; DogStatsD's datagram format.
 */
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import type { Clock } from "../../lib/clock.ts";
import { messageOf } from "../../lib/errors.ts";
import { guarded, isUnexpected, unexpectedErrorLogger } from "../../lib/errors/unexpected.ts";
import type { Log } from "../../lib/log.ts";
import { parseHostPort, type Net, type NetAddress } from "../../lib/net.ts";
import type { Measurement, MetricKind, MetricSink } from "./sink.ts";

const flushMs = 100;
const packetBytesMax = 1_400;
const linesMax = 4_096;
const reconnectMs = 5_000;
const connectTimeoutMs = 10_000;
/** UDP reports no delivery failures, so the name is re-resolved periodically. */
const resolveMs = 30_000;
const dogstatsdPort = 8125;
const unixPrefix = "unix://";

/** Line format and transport. */
export type StatsdFlavour =
  | { readonly kind: "statsd" }
  | { readonly kind: "statsite" }
  | { readonly kind: "dogstatsd"; readonly tags: readonly string[]; readonly hostName: string };

export interface StatsdDeps {
  readonly net: Net;
  /** Opens a Unix datagram socket. Returns `undefined` if there is no listener. */
  readonly openUnix: (path: string) => Promise<UnixTransport | undefined>;
  readonly clock: Clock;
  readonly log: Log;
}

export interface UnixTransport extends Disposable {
  send(bytes: Uint8Array): unknown;
}

const suffixes: Readonly<Record<MetricKind, string>> = { counter: "c", gauge: "g", sample: "ms" };

/** Replaces the separators of lines, fields and tags: label values may come from any client. */
function sanitize(text: string): string {
  return text.replace(/[:|,\s\p{Cc}]/gu, "_");
}

/** Formats a measurement, without a newline. */
export function statsdLine({ kind, name, value, labels }: Measurement, flavour: StatsdFlavour): string {
  if (flavour.kind !== "dogstatsd") {
    const key = [name, ...labels.map((label) => label.value)].join(".");
    return `${sanitize(key)}:${Math.fround(value).toFixed(6)}|${suffixes[kind]}`;
  }
  // Strips the hostname, which the daemon adds itself.
  const parts = name.split(`.${flavour.hostName}.`);
  const key =
    kind === "gauge" && parts.length > 1
      ? `${parts[0]}.${parts.slice(1).join(`.${flavour.hostName}.`)}`
      : name;
  const rendered = labels.map(
    (label) => sanitize(label.name) + (label.value === "" ? "" : `:${sanitize(label.value)}`),
  );
  const tags = [...flavour.tags.map((tag) => tag.replace(/[|\p{Cc}]/gu, "_")), ...rendered];
  const shown =
    kind === "counter" ? String(Math.trunc(value)) : kind === "gauge" ? plain(value) : value.toFixed(6);
  return `${sanitize(key)}:${shown}|${suffixes[kind]}${tags.length === 0 ? "" : `|#${tags.join(",")}`}`;
}

/** Formats a number in its shortest form, avoiding exponent notation. */
function plain(value: number): string {
  const text = String(value);
  return text.includes("e") ? value.toFixed(6) : text;
}

interface Transport {
  send(bytes: Uint8Array): void;
  close(): void;
}

/** A sink that connects and reconnects in the background. */
export class StatsdSink implements MetricSink, Disposable {
  readonly #deps: StatsdDeps;
  readonly #address: string;
  readonly #flavour: StatsdFlavour;
  readonly #utf8 = new TextEncoder();
  #lines: string[] = [];
  #bytes = 0;
  #transport: Transport | undefined;
  #timer: Disposable | undefined;
  #isClosed = false;
  readonly #logUnexpected: (error: unknown) => void;

  /** Starts connecting to `address` (host:port). Failures are logged and retried. */
  constructor(deps: StatsdDeps, address: string, flavour: StatsdFlavour) {
    this.#deps = deps;
    this.#address = address;
    this.#flavour = flavour;
    this.#logUnexpected = unexpectedErrorLogger(deps.log, { sink: flavour.kind });
    void this.#connect();
  }

  take(measurement: Measurement): void {
    if (this.#transport === undefined || this.#lines.length >= linesMax) return;
    try {
      this.#append(measurement);
    } catch (error) {
      this.#logUnexpected(error);
    }
  }

  #append(measurement: Measurement): void {
    const line = statsdLine(measurement, this.#flavour);
    const byteCount = utf8ByteString(line).length + 1;
    if (this.#bytes + byteCount > packetBytesMax) this.#flush();
    this.#lines.push(line);
    this.#bytes += byteCount;
  }

  /** Flushes and closes. */
  [Symbol.dispose](): void {
    this.#flush();
    this.#isClosed = true;
    this.#timer?.[Symbol.dispose]();
    guarded(this.#logUnexpected, () => this.#transport?.close())();
    this.#transport = undefined;
  }

  async #connect(): Promise<void> {
    try {
      const transport = await this.#open();
      if (this.#isClosed) {
        transport.close();
        return;
      }
      this.#transport = transport;
      this.#tick();
    } catch (error) {
      if (isUnexpected(error)) this.#logUnexpected(error);
      this.#reconnectLater(error);
    }
  }

  async #open(): Promise<Transport> {
    if (this.#flavour.kind === "dogstatsd" && this.#address.startsWith(unixPrefix)) return this.#openUnix();
    const named = parseHostPort(this.#address);
    if (named === undefined) throw new Error(`address ${this.#address}: missing port in address`);
    const target = await this.#resolved(named);
    return this.#flavour.kind === "statsite" ? this.#openStream(target) : this.#openDatagrams(named, target);
  }

  async #resolved({ host, port }: NetAddress): Promise<NetAddress> {
    const [found] = await this.#deps.net.resolve(host === "" ? "127.0.0.1" : host);
    if (found === undefined) throw new Error(`lookup ${host}: no such host`);
    return { host: found, port };
  }

  async #openUnix(): Promise<Transport> {
    const path = this.#address.slice(unixPrefix.length);
    const socket = await this.#deps.openUnix(path);
    if (socket === undefined) throw new Error(`dial unixgram ${path}: no process is listening`);
    return { send: (bytes) => void socket.send(bytes), close: () => socket[Symbol.dispose]() };
  }

  async #openDatagrams(named: NetAddress, first: NetAddress): Promise<Transport> {
    const { net, clock } = this.#deps;
    const any = first.host.includes(":") ? "::" : "0.0.0.0";
    const socket = await net.bindUdp({ host: any, port: 0 }, () => undefined);

    let target = first;
    let timer: Disposable | undefined;
    const isFamily = ({ host }: NetAddress): boolean => host.includes(":") === first.host.includes(":");
    const scheduleResolve = (): void => {
      timer = clock.after(resolveMs, () => {
        this.#resolved(named).then(
          (found) => {
            if (isFamily(found)) target = found;
            if (timer !== undefined) scheduleResolve();
          },
          // Keeps the last address if the lookup fails.
          () => timer !== undefined && scheduleResolve(),
        );
      });
    };
    if (first.host !== named.host) scheduleResolve();

    return {
      send: (bytes) => socket.send(target, bytes),
      close: () => {
        timer?.[Symbol.dispose]();
        timer = undefined;
        socket.close();
      },
    };
  }

  async #openStream(target: NetAddress): Promise<Transport> {
    const connection = await this.#deps.net.connect(target, { timeoutMs: connectTimeoutMs });
    let isFull = false;
    connection.handle({
      data: () => undefined,
      ended: guarded(this.#logUnexpected, () => connection.end()),
      closed: (error) => this.#reconnectLater(error ?? new Error("the connection was closed")),
      drained: () => (isFull = false),
    });
    return {
      // Drops lines under backpressure instead of buffering them.
      send: (bytes) => {
        if (!isFull) isFull = !connection.write(bytes);
      },
      close: () => connection.end(),
    };
  }

  #reconnectLater(error: unknown): void {
    if (this.#isClosed) return;
    const { log, clock } = this.#deps;
    const reason = messageOf(error);
    log.warn(`Error connecting to ${this.#flavour.kind}`, { address: this.#address, error: reason });
    this.#transport = undefined;
    this.#lines = [];
    this.#bytes = 0;
    this.#timer?.[Symbol.dispose]();
    this.#timer = clock.after(reconnectMs, () => void this.#connect());
  }

  #tick(): void {
    this.#timer = this.#deps.clock.after(flushMs, () => {
      this.#flush();
      if (this.#transport !== undefined) this.#tick();
    });
  }

  #flush(): void {
    if (this.#lines.length === 0) return;
    const text = `${this.#lines.join("\n")}\n`;
    this.#lines = [];
    this.#bytes = 0;
    try {
      this.#transport?.send(this.#utf8.encode(text));
    } catch (error) {
      this.#logUnexpected(error);
    }
  }
}

/** Adds DogStatsD's default port to a bare host, as Datadog's client does. */
export function withDogstatsdPort(address: string): string {
  return address.includes(":") ? address : `${address}:${dogstatsdPort}`;
}

/** Validates a DogStatsD address. Returns the problem, if any. */
export async function addressProblem(net: Net, address: string): Promise<string | undefined> {
  if (address.startsWith(unixPrefix)) return undefined;
  const target = parseHostPort(address);
  if (target === undefined) return `address ${address}: missing port in address`;
  try {
    await net.resolve(target.host);
    return undefined;
  } catch (error) {
    return `lookup ${target.host}: ${messageOf(error)}`;
  }
}

/** Connects the direct transport to `node:net`, `node:tls` and `node:zlib`. */
import type { Socket } from "../../client/http/direct/connection.ts";
import type { Sockets } from "../../client/http/direct/direct-transport.ts";
import { excludingLookups } from "../../lib/async/lookups.ts";
import type { BaseClock } from "../../lib/clock.ts";
import { backgroundClock, builtinModule } from "../runtime.ts";
import type { AgentAddress } from "./addresses.ts";
import { HostLookup } from "./host-lookup.ts";
import { identityOptions } from "./server-identity.ts";

interface NodeSocket extends Socket {
  setNoDelay(isOn: boolean): void;
  setKeepAlive(isOn: boolean, delayMs: number): void;
}

interface Connector {
  connect(options: object, onReady: () => void): NodeSocket;
}

interface Modules {
  readonly net: Connector & { isIP(host: string): number };
  readonly tls: Connector;
  readonly "timers/promises": { readonly scheduler: { yield(): Promise<void> } };
  readonly stream: { pipeline(source: object, sink: object, onEnd: () => void): void };
  readonly zlib: { createUnzip(): AsyncIterable<Uint8Array>; unzipSync(body: Uint8Array): Uint8Array };
}

/** Both are the same as in Node's `fetch`. */
const connectTimeoutMs = 10_000;
const tcpKeepAliveMs = 60_000;

/** `settings` come from `loadSocketOptions`. Throws `ClientUseError` if the runtime lacks the modules. */
export function socketsOf(
  { origin, endpoint }: AgentAddress,
  settings: object = {},
  names: HostLookup = new HostLookup(),
): Sockets {
  const connector = load(endpoint.secure ? "tls" : "net");
  const isTcp = endpoint.kind === "tcp";
  const host = isTcp ? endpoint.host : "localhost";
  const options = {
    ...(isTcp ? { host, port: endpoint.port } : { path: endpoint.path }),
    // SNI allows only hostnames.
    ...(endpoint.secure && load("net").isIP(host) === 0 ? { servername: host } : {}),
    ...settings,
    ...identityOptions(settings),
  };

  const dial = (onReady: () => void): Socket => {
    const socket: NodeSocket = connector.connect({ ...options, lookup: names.lookup }, () => {
      endTimeout();
      if (isTcp) {
        socket.setNoDelay(true);
        socket.setKeepAlive(true, tcpKeepAliveMs);
      }
      onReady();
    });
    const endTimeout = startConnectTimeout(socket, excludingLookups(backgroundClock, names.lookupMs));
    socket.on("close", endTimeout);
    return socket;
  };

  return {
    origin,
    key: JSON.stringify(options),
    acceptsGzip: isTcp,
    dial,
    poll,
    decompress,
    decompressAtOnce,
  };
}

function startConnectTimeout(socket: Socket, clock: BaseClock): () => void {
  let isOver = false;
  const expire = (): void => {
    if (isOver) return;
    socket.destroy(Object.assign(new Error("connect ETIMEDOUT"), { code: "ETIMEDOUT", syscall: "connect" }));
  };
  // The connection may have been established while this process was stopped.
  const timer = clock.after(connectTimeoutMs, () => void poll().then(expire, expire));
  return () => {
    isOver = true;
    timer[Symbol.dispose]();
  };
}

/** Uses the scheduler, because the fake timers of an application's tests replace every `setImmediate`. */
async function poll(): Promise<void> {
  const { scheduler } = load("timers/promises");
  // The first turn may end before the event loop polls again; the second cannot.
  await scheduler.yield();
  await scheduler.yield();
}

function decompress(body: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  const output = load("zlib").createUnzip();
  // The reader of `output` gets any error.
  load("stream").pipeline(body, output, () => undefined);
  return output;
}

function decompressAtOnce(body: Uint8Array): Uint8Array {
  return load("zlib").unzipSync(body);
}

function load<Name extends keyof Modules>(name: Name): Modules[Name] {
  return builtinModule(`node:${name}`, "a Unix socket or a TLS setting") as Modules[Name];
}

/** Fake `CliHost` for tests: canned responses, in-memory files and captured output. */
import { checkRequest } from "../../client/testing/known-request.ts";
import type { HostNetwork } from "../../config/address/host-network.ts";
import type { HttpRequest } from "../../client/http/transport.ts";
import { assert, must } from "../../lib/assert.ts";
import { ChildError } from "../../lib/errors/child-error.ts";
import { monotonicMs, wallMs, type Clock } from "../../lib/clock.ts";
import { CertificateError } from "../../lib/errors/certificate-error.ts";
import { FileError } from "../../lib/errors/file-error.ts";
import { parseIp } from "../../lib/ip.ts";
import type { NetAddress } from "../../lib/net.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { orAborted } from "../../lib/async/or-aborted.ts";
import type {
  CertificateTools,
  ChildEnd,
  ChildSpec,
  CliHost,
  ConfigTools,
  InterruptSignal,
  RunningChild,
  MeshNet,
  Page,
} from "../host.ts";
import { runCli } from "../run.ts";
import type { SnapshotTools } from "../snapshot-tools.ts";
import { httpRequest } from "../http-request.ts";
import { splitCommandLine } from "../command-line.ts";
import { findEntry } from "../registry.ts";
import { noNetwork } from "../../config/testing/no-network.ts";
import { untimedSlicer } from "../../lib/scheduling/scheduler.ts";

/** A request as it would have gone onto the wire; the body as text. */
export interface SentRequest {
  readonly method: string;
  readonly target: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

/** A canned response. */
export interface FakeReply {
  readonly status?: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
}

/** Test setup. */
export interface FakeWorld {
  /** Handles a request; if absent, the agent refuses connections. */
  readonly respond?: (request: SentRequest) => FakeReply | Promise<FakeReply>;
  /** Called for each chunk of a streamed request body. An exception breaks the upload. */
  readonly onChunk?: () => void;
  readonly env?: Readonly<Record<string, string>>;
  /** Value of each random byte. */
  readonly randomByte?: number;
  readonly stdin?: string;
  readonly files?: Readonly<Record<string, string | Uint8Array>>;
  readonly config?: Partial<ConfigTools>;
  /** If absent, there are no data directories. */
  readonly openStoppedServer?: CliHost["openStoppedServer"];
  readonly loadClusterSetup?: CliHost["loadClusterSetup"];
  /** If absent, commands that need them fail. */
  readonly snapshotTools?: SnapshotTools;
  /** Fakes a child process; if absent, spawning fails. */
  readonly child?: (spec: ChildSpec, world: FakeControls) => FakeChild;
  /** Command output by command line. */
  readonly outputs?: Readonly<Record<string, string>>;
  readonly network?: HostNetwork;
  readonly mesh?: MeshNet;
  /** Ports of any host that accept connections. */
  readonly openPorts?: readonly number[];
  readonly clock?: Clock;
  /** If absent, creating certificates fails. */
  readonly certificates?: CertificateTools;
  /** Fakes a browser. Receives the page server's address and a function to request pages. */
  readonly browser?: (at: NetAddress, visit: (target: string) => Promise<Page>) => void;
  /** Width of stderr's terminal; no terminal if absent. */
  readonly screenWidth?: number;
  /** Height of stdout's terminal; it cannot be redrawn if absent. */
  readonly screenHeight?: number;
  /** Presses Ctrl-C when it aborts. */
  readonly interrupt?: AbortSignal;
  /** Waits for the reader of the output, which by default takes everything at once. */
  readonly flush?: CliHost["flush"];
  /** Presses q as soon as the command listens for it. */
  readonly pressesQuit?: boolean;
  /** Standard output and error are a terminal. */
  readonly isTerminal?: boolean;
  /** Existing directories, besides those implied by `files`. */
  readonly folders?: readonly string[];
  /** Writing or removing a file fails. */
  readonly isReadOnly?: boolean;
}

/** Lets a fake child act on its parent command. */
export interface FakeControls {
  /** Interrupts the command, as a terminal would. */
  interrupt(signal: InterruptSignal): void;
}

/** A fake child process. */
export interface FakeChild {
  readonly ended: Promise<ChildEnd>;
  /** Called for each signal it gets. */
  readonly signalled?: (name: string) => void;
}

/** Result of a run. */
export interface FakeOutcome {
  readonly exit: number;
  readonly stdout: string;
  readonly stderr: string;
  readonly sent: readonly SentRequest[];
  /** The argv of each exec. */
  readonly became: readonly (readonly string[])[];
  /** Addresses that were opened. */
  readonly opened: readonly string[];
  readonly files: ReadonlyMap<string, Uint8Array>;
  /** Permission bits of files written with an explicit mode. */
  readonly modes: ReadonlyMap<string, number>;
}

const interruptedExit = 130;
const encoder = new TextEncoder();
const decoder = new TextDecoder();

function toBytes(data: string | Uint8Array): Uint8Array {
  return typeof data === "string" ? encoder.encode(data) : data;
}

async function* once(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}

async function collect(chunks: AsyncIterable<Uint8Array>, { onChunk }: FakeWorld = {}): Promise<Uint8Array> {
  const parts: number[] = [];
  for await (const chunk of chunks) {
    onChunk?.();
    parts.push(...chunk);
  }
  return Uint8Array.from(parts);
}

class FakeSink {
  readonly #parts: Uint8Array[] = [];
  readonly isTerminal: boolean;

  constructor({ isTerminal = false }: FakeWorld) {
    this.isTerminal = isTerminal;
  }

  write(data: string | Uint8Array): void {
    this.#parts.push(toBytes(data));
  }

  text(): string {
    return decoder.decode(Uint8Array.from(this.#parts.flatMap((part) => [...part])));
  }
}

interface FakeDisk {
  readonly files: Map<string, Uint8Array>;
  readonly modes: Map<string, number>;
  readonly folders: Set<string>;
}

function fakeFiles({ files, modes, folders }: FakeDisk): CliHost["files"] {
  const read = async (path: string): Promise<Uint8Array> => {
    const bytes = files.get(path);
    if (bytes === undefined) throw new FileError(`open ${path}: no such file or directory`);
    return bytes;
  };
  const appended = (path: string, text: string): Uint8Array =>
    toBytes(decoder.decode(files.get(path)) + text);

  return {
    read,
    append: async (path, text) => {
      await read(path);
      files.set(path, appended(path, text));
    },
    exists: async (path) =>
      folders.has(path) || [...files.keys()].some((name) => name === path || name.startsWith(`${path}/`)),
    makeDirectory: async (path) => void folders.add(path),
    removeTree: async (path) => {
      folders.delete(path);
      for (const name of files.keys()) if (name.startsWith(`${path}/`)) files.delete(name);
    },
    listTree: async (path) => [...files.keys()].filter((name) => name.startsWith(`${path}/`)),
    listDirectory: async (path) => {
      const below = [...files.keys()].filter((name) => name.startsWith(path));
      return [...new Set(below.map((name) => name.slice(path.length).split("/")[0] ?? ""))].sort();
    },
    resolve: async (path) => ({ path, reachable: path, kind: files.has(path) ? "file" : "directory" }),
    stream: async (path) => once(await read(path)),
    write: async (path, chunks, options) => {
      files.set(path, await collect(chunks));
      if (options !== undefined) modes.set(path, options.mode);
    },
    rename: async (from, to) => {
      files.set(to, await read(from));
      files.delete(from);
      const mode = modes.get(from);
      if (mode !== undefined) modes.set(to, mode);
      modes.delete(from);
    },
    remove: async (path) => void files.delete(path),
    modifiedMs: async () => 0,
    size: async (path) => files.get(path)?.length,
  };
}

const readOnlyFiles: Pick<CliHost["files"], "write" | "remove"> = {
  write: () => Promise.reject(new FileError("open: read-only file system")),
  remove: () => Promise.reject(new FileError("remove: read-only file system")),
};

function fakeTransports(
  world: FakeWorld,
  log: { sent: SentRequest[]; opened: string[] },
): CliHost["transports"] {
  return {
    open: (endpoint) => {
      const scheme = endpoint.secure ? "https" : "http";
      log.opened.push(
        endpoint.kind === "unix" ? `unix://${endpoint.path}` : `${scheme}://${endpoint.authority}`,
      );

      return {
        send: async (request: HttpRequest) => {
          const { body } = request;
          const bytes =
            body instanceof Uint8Array
              ? body
              : body === undefined
                ? new Uint8Array(0)
                : await collect(body, world);
          const sent = {
            method: request.method,
            target: request.target,
            headers: request.headers,
            body: decoder.decode(bytes),
          };
          log.sent.push(sent);

          // Other paths belong to a proxy's admin API.
          if (sent.target.startsWith("/v1/")) checkRequest(sent.method, sent.target);
          if (world.respond === undefined) {
            throw new NetworkError("refused", {
              errno: "ECONNREFUSED",
              address: undefined,
              cause: undefined,
            });
          }

          const reply = await orAborted(Promise.resolve(world.respond(sent)), request.signal);
          return {
            status: reply.status ?? 200,
            header: (name) => reply.headers?.[name],
            body: once(toBytes(reply.body ?? "")),
          };
        },
        close: () => undefined,
      };
    },
  };
}

const noCertificates: CertificateTools = {
  createAuthority: () => Promise.reject(new CertificateError("no certificates in this world")),
  createCertificate: () => Promise.reject(new CertificateError("no certificates in this world")),
};

const noConnection = (): Promise<never> => Promise.reject(new ChildError("no connections in this world"));
const noMesh: MeshNet = {
  listen: noConnection,
  connect: noConnection,
  accept: noConnection,
  connectSecurely: noConnection,
};

/** Fakes processes and networking. Execs are recorded in `became`. */
function fakeMachine(
  world: FakeWorld,
  became: (readonly string[])[],
): Pick<
  CliHost,
  | "defaultShell"
  | "operatorName"
  | "processes"
  | "onQuitKey"
  | "makeFifo"
  | "outputOf"
  | "become"
  | "resolve"
  | "network"
  | "mesh"
  | "loadSitesPage"
> {
  return {
    defaultShell: ["/bin/sh", "-c"],
    operatorName: () => "operator@host",
    processes: { ownPid: 1, pidScope: () => "host", isRunning: async () => false },
    onQuitKey: (fn) => {
      if (world.pressesQuit === true) fn();
      return { [Symbol.dispose]: () => undefined };
    },
    loadSitesPage: async () => new Map(),
    makeFifo: () => Promise.resolve(),
    outputOf: async (argv) => {
      const text = world.outputs?.[argv.join(" ")];
      if (text === undefined) throw new ChildError(`exec: no ${argv.join(" ")} in this world`);
      return text;
    },
    become: async (argv) => {
      became.push(argv);
      return 0;
    },
    resolve: async (name) => {
      if (name === "localhost") return ["127.0.0.1"];
      if (parseIp(name) !== undefined) return [name];
      const facts = { errno: "ENOTFOUND", address: undefined, cause: undefined };
      throw new NetworkError(`lookup ${name}: no such host`, facts);
    },
    network: world.network ?? noNetwork,
    mesh: world.mesh ?? noMesh,
  };
}

/** Throws if a command's help, and so the reference, lacks an exit code other than 0, 1 and that of an interrupt. */
async function checkExitCode(argv: readonly string[], exit: number): Promise<void> {
  if ([0, 1, interruptedExit].includes(exit)) return;
  const { name } = splitCommandLine(argv, (words) => findEntry(words) !== undefined);
  const page = (await findEntry(name)?.load())?.page;
  assert(
    page === undefined || page.exitCodes?.[exit] !== undefined,
    `${name} documents the exit code ${exit}`,
  );
}

/** Runs one command line, given as its words, in `world`. */
export async function runFake(argv: readonly string[], world: FakeWorld = {}): Promise<FakeOutcome> {
  const stdout = new FakeSink(world);
  const stderr = new FakeSink(world);
  const became: (readonly string[])[] = [];
  const log = { sent: [] as SentRequest[], opened: [] as string[] };
  const files = new Map(
    Object.entries(world.files ?? {}).map(([path, data]) => [path, toBytes(data)] as const),
  );
  const modes = new Map<string, number>();
  const interrupts = new Set<(signal: InterruptSignal) => void>();
  world.interrupt?.addEventListener("abort", () => interrupts.forEach((fn) => fn("SIGINT")));

  const host: CliHost = {
    programName: "proconsul",
    programPath: "/usr/bin/proconsul",
    build: { version: "0.1.0", compatibleVersion: "1.16.4", revision: "", buildDate: "2026-11-01T00:00:00Z" },
    env: world.env ?? {},
    stdout,
    stderr,
    flush: world.flush ?? (async () => undefined),
    readStdin: async () => toBytes(world.stdin ?? ""),
    files: {
      ...fakeFiles({ files, modes, folders: new Set(world.folders) }),
      ...(world.isReadOnly === true ? readOnlyFiles : {}),
    },
    certificates: world.certificates ?? noCertificates,
    transports: fakeTransports(world, log),
    callVendor: async (call) => ({ ...(await httpRequest(host, call)), headers: {} }),
    clock: world.clock ?? stoppedClock(),
    randomBytes: (count) => new Uint8Array(count).fill(world.randomByte ?? 7),
    onInterrupt: (fn) => {
      interrupts.add(fn);
      return { [Symbol.dispose]: () => void interrupts.delete(fn) };
    },
    endBy: async (signal) => {
      stderr.write(`(ended by ${signal})`);
      return interruptedExit;
    },
    treatOutputAsLog: () => undefined,
    screenWidth: () => world.screenWidth,
    screenHeight: () => world.screenHeight,
    spawn: async (spec) => {
      if (world.child === undefined) throw new ChildError(`exec: no children in this world`);
      const controls = { interrupt: (name: InterruptSignal) => interrupts.forEach((fn) => fn(name)) };
      return toRunningChild(world.child(spec, controls));
    },
    ...fakeMachine(world, became),
    canConnect: async ({ port }) => world.openPorts?.includes(port) === true,
    servePages: async (at, response) => {
      world.browser?.(at, (target) => response({ method: "GET", target, headers: { host: at.host } }));
      return { port: at.port, [Symbol.asyncDispose]: async () => undefined };
    },
    planSalvage: () => Promise.reject(new FileError("no such directory")),
    openStoppedServer: world.openStoppedServer ?? (() => Promise.reject(new FileError("no such directory"))),
    agent: fakeAgent(stdout),
    config: {
      validate: async () => ({ kind: "valid", warnings: [] }),
      services: async () => ({ kind: "valid", services: [], warnings: [] }),
      ...world.config,
    },
    loadClusterSetup: world.loadClusterSetup ?? (() => Promise.reject(new Error("no cluster setup"))),
    loadSnapshotTools: async () => must(world.snapshotTools, "this world has snapshot tools"),
  };

  const exit = await runCli(argv, host);
  await checkExitCode(argv, exit);
  return { exit, became, stdout: stdout.text(), stderr: stderr.text(), ...log, files, modes };
}

function fakeAgent(stdout: FakeSink): CliHost["agent"] {
  return {
    loadHelp: async () => () => "Usage: proconsul agent [options]\n",
    run: async (words) => {
      stdout.write(`agent ${words.join(" ")}\n`);
      return 3;
    },
  };
}

function toRunningChild(child: FakeChild): RunningChild {
  return {
    pid: 7,
    ended: child.ended,
    tree: {
      signal: (...names) => names.forEach((name) => child.signalled?.(name)),
      kill: () => child.signalled?.("SIGKILL"),
      gone: async () => void (await child.ended),
    },
  };
}

function stoppedClock(): Clock {
  return {
    monotonicMs: () => monotonicMs(0),
    wallMs: () => wallMs(0),
    slicer: untimedSlicer(),
    after: () => ({ [Symbol.dispose]: () => undefined }),
  };
}

/**
 * The CLI's interface to the operating system. `runtime/cli/host.ts` implements it; tests pass an object literal.
 * Commands never access `process`, files or clocks directly.
 */
import type { RequestedNames } from "../domain/certificates/dns-names.ts";
import type { TransportOpener } from "../client/http/transport.ts";
import type { HostNetwork } from "../config/address/host-network.ts";
import type { ServiceDefinition } from "../config/definitions.ts";
import type { ProcessTree, StopSignal } from "../lib/async/terminate.ts";
import type { Clock } from "../lib/clock.ts";
import type { Environment } from "../lib/environment.ts";
import type { Connection, Net, NetAddress } from "../lib/net.ts";
import type { VendorHost } from "../ports/vendor-host.ts";
import type { Salvage, StoppedServer } from "./recovery/report.ts";
import type { SnapshotTools } from "./snapshot-tools.ts";

/** Output stream. Writes add no newline. */
export interface OutputSink {
  readonly isTerminal?: boolean;
  write(data: string | Uint8Array): void;
  /**
   * Writes a child's output, and resolves when the child may send more. A slow reader slows the child. Behind a stalled
   * one, the output is queued up to a limit, and dropped once the reader has hung.
   */
  relay?(bytes: Uint8Array): Promise<void>;
  /** Resolves once the bytes are written, unmixed with other output. Never drops them. Rejects with a write error. */
  deliver?(bytes: Uint8Array): Promise<void>;
}

/** File creation options. */
export interface WriteOptions {
  /** Permission bits of a new file, before the umask. */
  readonly mode: number;
}

interface ResolvedPath {
  /** Absolute, for comparisons. */
  readonly path: string;
  /** For opening. It is relative if a directory above the working directory is closed to this user. */
  readonly reachable: string;
  readonly kind: "file" | "directory" | "other";
}

/** File access relative to the working directory. Methods reject with `FileError`. */
export interface CliFiles {
  read(path: string): Promise<Uint8Array>;
  /** Lists all files under a directory recursively, sorted. A file lists itself. */
  listTree(path: string): Promise<readonly string[]>;
  /** Lists the names in a directory, sorted. */
  listDirectory(path: string): Promise<readonly string[]>;
  /** Follows all symbolic links. */
  resolve(path: string): Promise<ResolvedPath>;
  /** Opens for reading in chunks; the file is known to exist when this resolves. */
  stream(path: string): Promise<AsyncIterable<Uint8Array>>;
  /** Creates or truncates a file, writes it and fsyncs. The mode is owner-only unless `options` override it. */
  write(path: string, chunks: AsyncIterable<Uint8Array>, options?: WriteOptions): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  /** Deletes a file; nothing happens if there is none. */
  remove(path: string): Promise<void>;
  /** Returns the size in bytes; `undefined` for a pipe or similar. */
  size(path: string): Promise<number | undefined>;
  /** Returns the time of the last change, in milliseconds since 1970. */
  modifiedMs(path: string): Promise<number>;
  /** Appends to an existing file. */
  append(path: string, text: string): Promise<void>;
  /** Reports whether a file or directory exists. */
  exists(path: string): Promise<boolean>;
  /** Creates a directory and its parents if absent. */
  makeDirectory(path: string): Promise<void>;
  /** Deletes a directory recursively; a no-op if absent. */
  removeTree(path: string): Promise<void>;
}

/** Signals that ask a command to stop. */
export type InterruptSignal = StopSignal;

/** A child process to spawn. It inherits stdout and stderr. */
export interface ChildSpec {
  /** Program and arguments; no shell. */
  readonly argv: readonly string[];
  /** Added to this process's environment. */
  readonly env: Readonly<Record<string, string>>;
  readonly stdin:
    | { readonly kind: "none" }
    /** Inherits this process's stdin. */
    | { readonly kind: "inherit" }
    | { readonly kind: "bytes"; readonly bytes: Uint8Array };
  /** Detaches the child: its output is discarded and it outlives this process. */
  readonly isApart?: boolean;
  /** Promises that the command starts no other child meanwhile, which helps to find this one's descendants. */
  readonly isOnlyChild?: boolean;
  /** Starts the child in a process group of its own, which the terminal's Ctrl-C does not reach. */
  readonly hasOwnGroup?: boolean;
  /**
   * Receives the child's stderr, and must pass it on. Unused if a pipe would change the output: stderr is a terminal,
   * or shares its file with stdout.
   */
  readonly relayStderr?: (chunk: Uint8Array) => Promise<unknown>;
  /** Sends the child's stdout to our stderr, which keeps it out of the command's own output. */
  readonly writesToStderr?: boolean;
}

/** Exit status of a child. `signal` is Go's name for it, such as "killed". */
export type ChildEnd =
  | { readonly kind: "exit"; readonly code: number }
  | { readonly kind: "signal"; readonly signal: string };

/** A child that was started. */
export interface RunningChild {
  readonly pid: number;
  readonly ended: Promise<ChildEnd>;
  readonly tree: ProcessTree;
}

/** Versions to report. */
export interface CliBuild {
  /** Proconsul version, such as "1.2.3". */
  readonly version: string;
  /** Compatible Consul version, such as "1.16.4". */
  readonly compatibleVersion: string;
  /** Source revision; "" if unknown. */
  readonly revision: string;
  /** RFC 3339; "" if unknown. */
  readonly buildDate: string;
  /** True if the program was compiled ahead of time. */
  readonly isNative?: boolean;
}

/** The agent, provided by the composition root. */
export interface AgentCommand {
  /** Loads the renderer of the `-help` page. */
  loadHelp(): Promise<() => string>;
  /** Runs until the agent has stopped; `argv` is what follows the word "agent". Returns the exit code. */
  run(argv: readonly string[], host: CliHost): Promise<number>;
}

/** Result of validating config files. */
export type ConfigVerdict =
  | {
      readonly kind: "valid";
      readonly warnings: readonly string[];
      /** The warnings about certificates that TLS peers would refuse. */
      readonly refusals?: readonly string[];
      /** True if one of those certificates fails its handshakes for certain. */
      readonly failsHandshakes?: true;
      /** Client listeners at 0.0.0.0, where only Consul also accepts IPv6. */
      readonly ipv4Wildcards?: readonly string[];
      /** True for a server in bootstrap mode. */
      readonly bootstraps?: true;
      /** Absent unless the agent requests its certificate from the servers. */
      readonly requestedNames?: RequestedNames;
    }
  | { readonly kind: "invalid"; readonly problem: string };

/** The services that configuration files define. */
export type ServiceFiles =
  | {
      readonly kind: "valid";
      readonly services: readonly ServiceDefinition[];
      readonly warnings: readonly string[];
    }
  | { readonly kind: "invalid"; readonly problem: string };

/** Configuration files, as the agent reads them; provided by the composition root. */
export interface ConfigTools {
  /**
   * Validates files and directories together. `format` is "json", "hcl", or "" to use file extensions. `defaults` holds
   * values for top-level keys that the files omit.
   */
  validate(
    paths: readonly string[],
    format: string,
    defaults?: Readonly<Record<string, string | boolean>>,
  ): Promise<ConfigVerdict>;
  /** Returns the services defined in files and directories, in order. Ignores other settings. */
  services(paths: readonly string[]): Promise<ServiceFiles>;
}

/** A certificate and its key, in PEM. */
export interface CertificatePair {
  readonly cert: string;
  readonly key: string;
}

export interface CaRequest {
  /** "" derives a name from the serial number. */
  readonly commonName: string;
  /** Validity period, starting at `nowMs`. */
  readonly days: number;
  /** Milliseconds since 1970. */
  readonly nowMs: number;
  /** Name constraints; empty for none. */
  readonly permittedDnsNames: readonly string[];
  /** URI SANs. */
  readonly uris: readonly string[];
}

export interface CertificateRequest {
  /** The signing CA's certificate and key, in PEM. */
  readonly authority: CertificatePair;
  readonly commonName: string;
  readonly days: number;
  readonly nowMs: number;
  readonly dnsNames: readonly string[];
  /** Unparsed, as the user gave them. */
  readonly ipAddresses: readonly string[];
  /** Extended key usages, in order; empty for any purpose. */
  readonly roles: readonly ("server" | "client")[];
}

/** Makes certificates with new keys. Both reject with `CertificateError`. */
export interface CertificateTools {
  createAuthority(request: CaRequest): Promise<CertificatePair>;
  /** Verifies the new certificate as a client would. */
  createCertificate(request: CertificateRequest): Promise<CertificatePair>;
}

/** A browser's request. Its body is never read. */
export interface PageRequest {
  readonly method: string;
  /** Path and query, as sent. */
  readonly target: string;
  /** By lower-case name. The values of a repeated header are joined with commas. */
  readonly headers: Readonly<Record<string, string | undefined>>;
}

/** A response to a browser. It is never cached, and is HTML unless `headers` has a `Content-Type`. */
export interface Page {
  readonly status: number;
  readonly body: string;
  readonly headers?: Readonly<Record<string, string>>;
}

/** Local HTTP server. Disposal waits for pending responses. */
export interface PageServer extends AsyncDisposable {
  /** The bound port, useful when 0 was requested. */
  readonly port: number;
}

/** A proxy's mesh certificate, key and trusted CAs, all in PEM. */
export interface MeshIdentity {
  readonly cert: string;
  readonly key: string;
  readonly authorities: readonly string[];
  /** Peer clusters whose services may also connect. */
  readonly callers: readonly PeerTrust[];
}

/** A peer's trust bundle. Its CAs are trusted only for its own trust domain. */
export interface PeerTrust {
  readonly trustDomain: string;
  /** PEM. */
  readonly authorities: readonly string[];
}

/** Identity of the remote side, from its certificate. */
export interface MeshPeer {
  /** SPIFFE ID; "" for none. */
  readonly uri: string;
  /** In hex, with colons. */
  readonly serial: string;
}

interface MeshConnection {
  readonly connection: Connection;
  readonly peer: MeshPeer;
}

export interface MeshCall {
  readonly timeoutMs: number;
  /** SNI, which gateways use to select the service. */
  readonly announces: string;
}

/** Mesh networking: plaintext locally, mTLS between nodes. */
export interface MeshNet extends Pick<Net, "listen" | "connect"> {
  /** Runs the server-side TLS handshake. Rejects with `TlsRefusal` unless the client has a mesh certificate. */
  accept(client: Connection, identity: MeshIdentity, timeoutMs: number): Promise<MeshConnection>;
  /** Rejects with `NetworkError` or `TlsRefusal`. */
  connectSecurely(to: NetAddress, identity: MeshIdentity, options: MeshCall): Promise<MeshConnection>;
}

/** Input of `cluster init` and `cluster join`. */
export interface SetupContext {
  readonly host: CliHost;
  readonly flags: Readonly<
    Record<"node" | "bind" | "advertise" | "config-dir" | "data-dir", string | undefined> & {
      https?: boolean | undefined;
    }
  >;
  readonly out: (line: string) => void;
}

export interface InitOptions {
  readonly datacenter: string | undefined;
  /** Path of a snapshot. */
  readonly restore: string | undefined;
  readonly isEmpty: boolean;
}

export interface JoinOptions {
  readonly invitation: string;
  readonly addresses: readonly string[];
  readonly isServer: boolean;
}

/** The output of `-format=json`. */
export interface SetupResult {
  /** The command wrote a file or started the unit. */
  readonly Changed: boolean;
  readonly Node: string;
  readonly Address: string;
  readonly Datacenter: string;
  readonly Server: boolean;
  readonly Running: boolean;
  readonly AwaitsRestore: boolean;
}

/** Sets up this machine as a node. Both methods reject with a `ProconsulError`. */
interface ClusterSetup {
  init(context: SetupContext, options: InitOptions): Promise<SetupResult>;
  join(context: SetupContext, options: JoinOptions): Promise<SetupResult>;
}

/** All external dependencies of the CLI. */
export interface CliHost {
  /** Program name for help and messages. */
  readonly programName: string;
  /** Path used to re-execute this program. */
  readonly programPath: string;
  /** Returns `user@host` of this process. */
  operatorName(): string;
  readonly processes: {
    readonly ownPid: number;
    /** Identifies the set of processes that `isRunning` sees. Containers may share a hostname, but not their PIDs. */
    pidScope(): string;
    isRunning(pid: number): Promise<boolean>;
  };
  readonly build: CliBuild;
  readonly env: Environment;
  /** Program and arguments that precede a command line if `SHELL` is unset. */
  readonly defaultShell: readonly string[];
  readonly stdout: OutputSink;
  readonly stderr: OutputSink;
  /**
   * Resolves once all output is flushed or its reader has gone. Resolves with an error message if stdout is a file and
   * a write failed. After an interrupt, it waits only briefly.
   */
  flush(): Promise<string | undefined>;
  /** Reports whether the reader of stdout is known to have gone, like `head` after its last line. */
  isStdoutBroken?(): Promise<boolean>;
  /** Lets a stalled reader lose output, instead of holding memory or delaying the exit. For daemons. */
  treatOutputAsLog(): void;
  /** Reads stdin to the end, or only its first line. */
  readStdin(options?: { readonly until: "line" | ((text: string) => boolean) }): Promise<Uint8Array>;
  readonly files: CliFiles;
  readonly certificates: CertificateTools;
  readonly transports: TransportOpener;
  /** Calls a cloud's API. Unlike `transports`, it uses the proxies of the environment. */
  readonly callVendor: VendorHost["call"];
  readonly clock: Clock;
  /** Returns cryptographically secure random bytes. */
  randomBytes(count: number): Uint8Array;
  /** Calls `fn` for each interrupt until disposed. Meanwhile, interrupts do not terminate the process. */
  onInterrupt(fn: (signal: InterruptSignal) => void): Disposable;
  /** Calls `fn` when the user presses q or Ctrl-C, until disposed. Does nothing unless stdin is a terminal. */
  onQuitKey?(fn: () => void): Disposable;
  /**
   * Terminates the process by re-raising the signal. Unlike an exit code, this also stops the calling shell's loop or
   * script. Resolves with the equivalent exit code if the signal has no effect.
   */
  endBy(signal: InterruptSignal): Promise<number>;
  /** Returns the width of stderr's terminal; `undefined` if it is not a terminal or cannot redraw a line. */
  screenWidth(): number | undefined;
  /** Returns the rows of stdout's terminal; `undefined` if it is not a terminal or cannot be redrawn. */
  screenHeight(): number | undefined;
  /** Starts a program once the output so far is written, or its reader has stalled. Rejects with `ChildError`. */
  spawn(spec: ChildSpec): Promise<RunningChild>;
  /** Creates a named pipe that only this user can open. Rejects with a `ProconsulError`. */
  makeFifo(path: string): Promise<void>;
  /** Runs a command and returns its output. Rejects with `ChildError` if it cannot start or fails. */
  outputOf(argv: readonly string[]): Promise<string>;
  /**
   * Replaces this process with `argv` (exec), keeping PID, streams and signals. If the runtime cannot, spawns a child,
   * forwards all signals and returns its exit code. Rejects with `ChildError`.
   */
  become(argv: readonly string[]): Promise<number>;
  /** IP addresses of a host name, IPv4 first. Rejects with `NetworkError` if there is none. */
  resolve(name: string): Promise<readonly string[]>;
  /** Local network interfaces. */
  readonly network: HostNetwork;
  readonly mesh: MeshNet;
  /** Reports whether a TCP connection succeeds within the timeout. */
  canConnect(to: NetAddress, timeoutMs: number): Promise<boolean>;
  /** Serves pages to a browser. Rejects with `NetworkError` if the address cannot be bound. */
  servePages(at: NetAddress, respond: (request: PageRequest) => Promise<Page>): Promise<PageServer>;
  /** Returns the files of the page of `sites ui` by name. Rejects with a `ProconsulError` if the build lacks them. */
  loadSitesPage(): Promise<ReadonlyMap<string, string>>;
  /** Locks and inspects a data directory. Rejects with a `ProconsulError`, also if its server is running. */
  openStoppedServer(dataDir: string): Promise<StoppedServer>;
  /** Locks a stopped server's damaged data directory, and finds its intact part. Rejects with a `ProconsulError`. */
  planSalvage(dataDir: string): Promise<Salvage>;
  readonly agent: AgentCommand;
  readonly config: ConfigTools;
  loadClusterSetup(): Promise<ClusterSetup>;
  /** Loads the state machine and the backup stores, which few commands need. */
  loadSnapshotTools(): Promise<SnapshotTools>;
}

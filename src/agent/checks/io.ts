/** I/O interface of health checks. The runtime implements it and tests fake it. */

import type { CapturedOutput } from "../../lib/collections/tail-buffer.ts";

/** Restricts the destinations of a probe. */
export interface Restricted {
  /** Tests each IP address before it is dialed, also after a redirect. Default: all are allowed. */
  readonly isAllowed?: ((address: string) => boolean) | undefined;
}

export interface HttpProbe extends Restricted {
  readonly method: string;
  readonly url: string;
  readonly headers: Readonly<Record<string, readonly string[]>>;
  readonly body: string;
  readonly timeoutMs: number;
  readonly followRedirects: boolean;
  readonly tlsServerName: string;
  readonly tlsSkipVerify: boolean;
  readonly outputBytesMax: number;
}

export interface HttpProbeResult {
  readonly status: number;
  readonly statusText: string;
  readonly output: CapturedOutput;
}

export interface TcpProbe extends Restricted {
  /** host:port */
  readonly address: string;
  readonly timeoutMs: number;
  readonly tls: boolean;
  readonly tlsServerName: string;
  readonly tlsSkipVerify: boolean;
}

export interface CheckTls {
  /** Name to verify. "" means the host. */
  readonly serverName: string;
  readonly skipVerify: boolean;
}

export interface UdpProbe extends Restricted {
  /** host:port */
  readonly address: string;
  readonly timeoutMs: number;
}

export interface Http2Probe extends Restricted {
  /** host:port */
  readonly address: string;
  readonly timeoutMs: number;
  /** `undefined` means plaintext HTTP/2 with prior knowledge. */
  readonly tls: CheckTls | undefined;
}

export interface GrpcProbe extends Http2Probe {
  /** "" checks the whole server. */
  readonly service: string;
}

export interface DockerRequest {
  readonly method: "GET" | "POST";
  readonly path: string;
  /** Sent as JSON. */
  readonly body?: object;
  /** True if the response is a multiplexed stdout and stderr stream. */
  readonly framed?: boolean;
  readonly timeoutMs: number;
  readonly outputBytesMax: number;
}

export interface DockerReply {
  readonly status: number;
  readonly output: CapturedOutput;
}

export interface CommandProbe {
  /** Program and arguments; no shell. */
  readonly argv: readonly string[];
  /** `undefined` means no timeout. */
  readonly timeoutMs: number | undefined;
  readonly outputBytesMax: number;
  /** Default: no input. */
  readonly stdin?: Uint8Array;
  /** Added to this process's environment. */
  readonly env?: Readonly<Record<string, string>>;
}

export interface CommandResult {
  /** `undefined` if killed by a signal. */
  readonly exitCode: number | undefined;
  /** True if the process and its children were killed on timeout. */
  readonly timedOut: boolean;
  readonly output: CapturedOutput;
  /** Resolves when a killed process has exited, which can take long on a hung disk. */
  readonly gone?: Promise<void>;
}

/** Every method rejects with an `Error` whose message becomes the check's output. `signal` cancels the probe. */
export interface CheckIo {
  http(probe: HttpProbe, signal: AbortSignal): Promise<HttpProbeResult>;
  tcp(probe: TcpProbe, signal: AbortSignal): Promise<void>;
  /** Resolves on a response or on timeout. */
  udp(probe: UdpProbe, signal: AbortSignal): Promise<void>;
  /** Resolves when the HTTP/2 PING is acknowledged. */
  h2ping(probe: Http2Probe, signal: AbortSignal): Promise<void>;
  /** Returns the numeric serving status from `grpc.health.v1.Health/Check`. */
  grpc(probe: GrpcProbe, signal: AbortSignal): Promise<number>;
  /** Sends a request to the Docker daemon. */
  docker(request: DockerRequest, signal: AbortSignal): Promise<DockerReply>;
  run(probe: CommandProbe, signal: AbortSignal): Promise<CommandResult>;
  /** Returns a service's state, such as "running", "stopped" or "paused", or throws. Absent where systemd is asked. */
  readonly serviceState?: (name: string) => string;
}

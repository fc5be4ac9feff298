/** Inputs of Envoy's bootstrap configuration, which points it at the agent for xDS. */
import { ProconsulError } from "../../lib/errors.ts";
import type { NetAddress } from "../../lib/net.ts";
import type { Message } from "../envoy/proto.ts";

/** An object from `JSON.parse`. */
export type GivenJson = Readonly<Record<string, unknown>>;

/** Options of the Prometheus listener, used if the proxy settings enable it. */
export interface PrometheusArgs {
  /** Port of a server that merges Envoy's metrics with others; "" to scrape Envoy directly. */
  readonly backendPort: string;
  readonly scrapePath: string;
  readonly caFile: string;
  readonly caPath: string;
  /** "" for no TLS. */
  readonly certFile: string;
  readonly keyFile: string;
}

export interface BootstrapArgs {
  readonly proxyId: string;
  /** Set only if the proxy is not registered with the agent that it connects to. */
  readonly nodeName: string;
  /** The name of the proxy's service in metrics. */
  readonly cluster: string;
  readonly sourceService: string;
  readonly namespace: string;
  readonly partition: string;
  readonly datacenter: string;
  readonly token: string;
  /** The agent's gRPC listener: an IP address and port, or a Unix socket path. */
  readonly agent: NetAddress | string;
  /** PEM CA certificates for verifying the agent; "" for no verification, `undefined` for plaintext. */
  readonly authorities: string | undefined;
  /** DNS name or IP address that the agent's certificate must have. Any name is accepted without it. */
  readonly agentName?: string;
  readonly admin: NetAddress;
  readonly adminLogPath: string;
  /** Takes precedence over `adminLogPath`. */
  readonly accessLogs: GivenJson | undefined;
  /** Address of the readiness listener, for health checks of proxies without other listeners; "" to disable. */
  readonly readyAddress: string;
  readonly prometheus: PrometheusArgs;
  readonly omitsDeprecatedTags: boolean;
}

/** Additions to the base bootstrap that come from proxy settings. */
export interface BootstrapExtras {
  readonly clusters: readonly Message[];
  readonly listeners: readonly Message[];
  readonly secrets: readonly Message[];
  readonly sinks: readonly Message[];
  readonly stats: Message;
  readonly flushInterval: string;
  readonly tracing: Message | undefined;
  readonly adminLogs: readonly Message[];
}

/** Name of the agent's cluster; xDS resources reference it too. */
export const agentCluster = "local_agent";

/** Invalid bootstrap settings. */
export class BootstrapError extends ProconsulError {
  readonly code = "bootstrap";
}

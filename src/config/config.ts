/**
 * The agent's configuration after files, flags and environment are merged and validated.
 *
 * A single frozen value, passed down from the composition root. Times are in milliseconds and sizes in bytes. Disabled
 * options are `undefined`. `settings` holds every accepted key, including those without a typed field, except
 * the agent's ACL tokens: those change while it runs, and are read from `AgentTokens`.
 */
import type { Locality } from "../wire/definitions/service.ts";
import type { ExternalChecksConfig } from "./external-checks.ts";
import type { CertificateMonitoring } from "../domain/certificate-expiry.ts";
import type { ConfigEntry } from "../wire/structs/config/entry.ts";
import type { CheckDefinition, ServiceDefinition } from "./definitions.ts";
import type { Settings } from "./settings.ts";
import type { UiLabel } from "../domain/ui/label.ts";

/** A listen address: an IP address and port, or a unix socket. */
export type ListenAddress =
  | { readonly kind: "tcp"; readonly host: string; readonly port: number }
  | { readonly kind: "unix"; readonly path: string };

/** An IP address with a port. */
export interface HostPort {
  /** Without brackets, also for IPv6. */
  readonly host: string;
  readonly port: number;
}

/** Bind and advertise addresses. An empty list disables the listener. */
export interface AddressesConfig {
  readonly bind: string;
  readonly advertiseLan: string;
  readonly advertiseWan: string;
  readonly client: readonly string[];
  readonly http: readonly ListenAddress[];
  readonly https: readonly ListenAddress[];
  /** Each stands for a TCP and a UDP listener. */
  readonly dns: readonly HostPort[];
  readonly grpc: readonly ListenAddress[];
  readonly grpcTls: readonly ListenAddress[];
  readonly rpcBind: HostPort;
  readonly rpcAdvertise: HostPort;
  readonly serfLanBind: HostPort;
  readonly serfLanAdvertise: HostPort;
  readonly serfWanBind: HostPort | undefined;
  readonly serfWanAdvertise: HostPort | undefined;
  /** `lan`, `lan_ipv4`, `wan`, … as the catalog's node entry carries them. */
  readonly tagged: Readonly<Record<string, string>>;
}

/** Ports; `undefined` means that the listener is off. */
export interface PortsConfig {
  readonly http: number | undefined;
  readonly https: number | undefined;
  readonly dns: number | undefined;
  readonly grpc: number | undefined;
  readonly grpcTls: number | undefined;
  readonly server: number;
  readonly serfLan: number;
  readonly serfWan: number | undefined;
  readonly sidecarMin: number | undefined;
  readonly sidecarMax: number | undefined;
  readonly exposeMin: number | undefined;
  readonly exposeMax: number | undefined;
}

/** TLS of one interface, after `tls.defaults` was applied. Paths as configured. */
export interface TlsProtocolConfig {
  readonly caFile: string | undefined;
  readonly caPath: string | undefined;
  /** Key of the CA with which a server signs its own certificate. Only for internal RPC. */
  readonly caKeyFile?: string;
  readonly certFile: string | undefined;
  readonly keyFile: string | undefined;
  readonly minVersion: "TLSv1_0" | "TLSv1_1" | "TLSv1_2" | "TLSv1_3" | "TLS_AUTO";
  readonly cipherSuites: readonly string[];
  /** Key exchange groups in order of preference. Absent or empty for the runtime's defaults. */
  readonly ecdhCurves?: readonly string[];
  readonly verifyIncoming: boolean;
  readonly verifyOutgoing: boolean;
  readonly verifyServerHostname: boolean;
  readonly useAutoCert: boolean;
}

export interface TlsConfig {
  readonly internalRpc: TlsProtocolConfig;
  readonly https: TlsProtocolConfig;
  readonly grpc: TlsProtocolConfig;
  readonly serverName: string | undefined;
  readonly enableAgentTlsForChecks: boolean;
}

/** Consul's log level names; `warn` and `err` are accepted spellings. */
export type ConfigLogLevel = "TRACE" | "DEBUG" | "INFO" | "WARN" | "ERROR";

export interface LogConfig {
  readonly level: ConfigLogLevel;
  readonly json: boolean;
  /** A file, or a directory if it ends in "/" (then `consul.log` in it). */
  readonly file: string | undefined;
  /** Size at which a log file is rotated; `undefined` disables size-based rotation. */
  readonly rotateBytes: number | undefined;
  readonly rotateDurationMs: number;
  readonly rotateFilesMax: RotatedFiles;
  readonly syslog: boolean;
  readonly syslogFacility: string;
  readonly syslogJson: boolean;
}

/** Retention of rotated log files. */
export type RotatedFiles =
  | { readonly kind: "all" }
  | { readonly kind: "none" }
  | { readonly kind: "count"; readonly count: number };

export interface EtcdConfig {
  /** `http://host:port` or `https://host:port`. */
  readonly endpoints: readonly string[];
  /** Without a slash at the end. */
  readonly prefix: string;
  /** The password stays in `settings`. */
  readonly username: string | undefined;
  readonly passwordFile: string | undefined;
  readonly tls: Readonly<Record<"caFile" | "certFile" | "keyFile" | "serverName", string | undefined>>;
  readonly leaseTtlMs: number;
  readonly startupTimeoutMs: number;
  readonly requestBytesMax: number;
  readonly compacts: boolean;
}

export interface RaftConfig {
  readonly protocol: number;
  /** Undefined unless the configuration sets one. */
  readonly multiplier: number | undefined;
  readonly electionTimeoutMs: number;
  readonly heartbeatTimeoutMs: number;
  readonly leaderLeaseTimeoutMs: number;
  /** Silence of the leader after which the voters elect early; 0 with an explicit multiplier. */
  readonly silenceTimeoutMs: number;
  readonly snapshotThreshold: number;
  readonly snapshotIntervalMs: number;
  readonly trailingLogs: number;
}

export interface AutopilotConfig {
  readonly cleanupDeadServers: boolean;
  readonly lastContactThresholdMs: number;
  readonly maxTrailingLogs: number;
  readonly minQuorum: number;
  readonly serverStabilizationTimeMs: number;
  readonly redundancyZoneTag: string;
  readonly upgradeVersionTag: string;
  readonly disableUpgradeMigration: boolean;
  readonly serverHealthIntervalMs: number;
}

export interface GossipPoolConfig {
  readonly gossipIntervalMs: number;
  readonly gossipNodes: number;
  readonly probeIntervalMs: number;
  readonly probeTimeoutMs: number;
  readonly suspicionMult: number;
  readonly retransmitMult: number;
  /** Time before a failed member is reaped; `undefined` uses the pool's default of 72 h. */
  readonly reconnectTimeoutMs: number | undefined;
  /** Networks that may join; empty: all. */
  readonly allowedCidrs: readonly string[];
}

export interface GossipConfig {
  readonly lan: GossipPoolConfig;
  readonly wan: GossipPoolConfig;
  /** Base64 key of 16, 24 or 32 bytes. A secret. */
  readonly encryptKey: string | undefined;
  readonly verifyIncoming: boolean;
  readonly verifyOutgoing: boolean;
  readonly keyringFile: boolean;
}

/** Join addresses are IPs or hostnames with an optional port, or cloud auto-join strings (`provider=…`). */
export interface JoinConfig {
  readonly retryLan: readonly string[];
  readonly retryWan: readonly string[];
  /** Mesh gateways of the primary datacenter. */
  readonly primaryGateways: readonly string[];
  /** Servers to request the auto-config from. */
  readonly configServers: readonly string[];
  /** Interval between attempts to join the primary datacenter through its mesh gateways. */
  readonly primaryGatewaysIntervalMs: number;
  readonly retryLanIntervalMs: number;
  readonly retryWanIntervalMs: number;
  /** `undefined`: retry forever. */
  readonly retryLanAttemptsMax: number | undefined;
  readonly retryWanAttemptsMax: number | undefined;
  readonly rejoinAfterLeave: boolean;
  /** A server refuses to rejoin with data older than this. */
  readonly serverRejoinAgeMaxMs: number;
}

export interface LimitsConfig {
  /** `undefined`: no limit. */
  readonly httpMaxConnsPerClient: number | undefined;
  /** Requests per second per client address, and per token; `undefined`: no limit. */
  readonly httpRatePerClient: number | undefined;
  readonly httpRatePerToken: number | undefined;
  /** UDP queries per second per client address; `undefined`: no limit. */
  readonly dnsRatePerClient: number | undefined;
  /** `undefined`: no limit. */
  /** Limits a server to its share of the xDS streams. */
  readonly balancesXds: boolean;
  readonly grpcMaxConnsPerClient: number | undefined;
  readonly httpsHandshakeTimeoutMs: number;
  readonly kvMaxValueSize: number;
  readonly txnMaxOps: number;
  readonly txnMaxReqLen: number;
  readonly rpcClientTimeoutMs: number;
  readonly rpcHandshakeTimeoutMs: number;
  readonly rpcHoldTimeoutMs: number;
  readonly rpcMaxBurst: number;
  readonly rpcMaxConnsPerClient: number | undefined;
  /** Requests per second; `undefined`: no limit. */
  readonly rpcRate: number | undefined;
  readonly requestLimitsMode: "disabled" | "permissive" | "enforcing";
  readonly requestReadRate: number | undefined;
  readonly requestWriteRate: number | undefined;
}

export interface QueryTimesConfig {
  /** Default wait time of a blocking query. */
  readonly defaultMs: number;
  /** Maximum wait time of a blocking query. */
  readonly maxMs: number;
  /** Default staleness allowed for discovery reads; `undefined` sends them to the leader. */
  readonly discoveryMaxStaleMs: number | undefined;
}

export interface ChecksConfig {
  readonly outputMaxSize: number;
  /** Maximum delay before an output-only change is synced; 0 syncs immediately. */
  readonly updateIntervalMs: number;
  readonly discardOutput: boolean;
  /** Script checks from anywhere, the HTTP API included. */
  readonly enableScriptChecks: boolean;
  /** Script checks from configuration files. */
  readonly enableLocalScriptChecks: boolean;
  readonly deregisterIntervalMinMs: number;
  readonly reapIntervalMs: number;
}

export interface AclConfig {
  readonly enabled: boolean;
  readonly defaultPolicy: "allow" | "deny";
  readonly downPolicy: "allow" | "deny" | "extend-cache" | "async-cache";
  readonly policyTtlMs: number;
  readonly roleTtlMs: number;
  readonly tokenTtlMs: number;
  readonly tokenReplication: boolean;
  readonly keyListPolicy: boolean;
  readonly tokenPersistence: boolean;
}

export interface HttpConfig {
  readonly blockEndpoints: readonly string[];
  /** CIDRs that may write; empty: anyone. */
  readonly allowWriteFrom: readonly string[];
  readonly responseHeaders: Readonly<Record<string, string>>;
  readonly useCache: boolean;
  /** `undefined`: the HTTP server's own limit. */
  readonly headerBytesMax: number | undefined;
  readonly offersHttp2: boolean;
  readonly bodyBytesMax: number;
  readonly rejectsKeyTraversal: boolean;
  readonly rejectsPaddedKeys: boolean;
  /** `undefined`: the HTTP server's own limit. */
  readonly timeouts: Readonly<Record<"readMs" | "readHeaderMs" | "writeMs" | "idleMs", number | undefined>>;
  readonly unprintableCharFilter: boolean;
}

export interface DnsConfig {
  /** With a trailing dot. */
  readonly domain: string;
  readonly altDomain: string | undefined;
  readonly recursors: readonly string[];
  readonly recursorStrategy: "sequential" | "random";
  readonly recursorTimeoutMs: number;
  readonly allowStale: boolean;
  readonly maxStaleMs: number;
  readonly nodeTtlMs: number;
  /** By service name, or a prefix that ends in `*`. */
  readonly serviceTtlMs: Readonly<Record<string, number>>;
  readonly onlyPassing: boolean;
  readonly enableTruncate: boolean;
  readonly compression: boolean;
  readonly udpAnswerLimit: number;
  /** `undefined`: no limit. */
  readonly aRecordLimit: number | undefined;
  readonly nodeMetaTxt: boolean;
  /** A single label after `service` names a namespace instead of a datacenter. */
  readonly preferNamespace: boolean;
  readonly useCache: boolean;
  /** `undefined`: any age. */
  readonly cacheMaxAgeMs: number | undefined;
  readonly soa: {
    readonly refresh: number;
    readonly retry: number;
    readonly expire: number;
    readonly minTtl: number;
  };
}

export interface UiConfig {
  readonly enabled: boolean;
  readonly dir: string | undefined;
  /** Starts and ends with "/". */
  readonly contentPath: string;
  readonly metricsProvider: string | undefined;
  readonly metricsProviderFiles: readonly string[];
  readonly metricsProviderOptionsJson: string | undefined;
  readonly metricsProxyBaseUrl: string | undefined;
  /** Header values are secrets. */
  readonly metricsProxyHeaders: readonly { readonly name: string; readonly value: string }[];
  readonly metricsProxyPathAllowlist: readonly string[];
  readonly dashboardUrlTemplates: Readonly<Record<string, string>>;
  readonly label: UiLabel | undefined;
}

export interface TelemetryConfig {
  readonly metricsPrefix: string;
  readonly disableHostname: boolean;
  readonly certificate: CertificateMonitoring;
  readonly enableHostMetrics: boolean;
  readonly filterDefault: boolean;
  readonly allowedPrefixes: readonly string[];
  readonly blockedPrefixes: readonly string[];
  /** `undefined`: the Prometheus format is off. */
  readonly prometheusRetentionMs: number | undefined;
  readonly slowRequestMs: number;
  readonly statsdAddr: string | undefined;
  readonly statsiteAddr: string | undefined;
  readonly dogstatsdAddr: string | undefined;
  readonly dogstatsdTags: readonly string[];
  readonly retryFailedConnection: boolean;
}

export interface UnixSocketsConfig {
  readonly user: string | undefined;
  readonly group: string | undefined;
  /** Octal string such as "0770". */
  readonly mode: string | undefined;
}

/** An audit log file and its filters. */
export interface AuditSinkConfig {
  readonly name: string;
  readonly path: string;
  /** Permissions of its files. */
  readonly mode: number;
  /** Rejects requests that cannot be logged. */
  readonly isEnforced: boolean;
  /** `undefined`: no limit. */
  readonly rotateBytes: number | undefined;
  readonly rotateDurationMs: number | undefined;
  readonly filesMax: number | undefined;
  /** Filters; an empty list matches everything. */
  readonly endpoints: readonly string[];
  readonly methods: readonly string[];
  readonly statuses: readonly string[];
}

/** The complete agent configuration. Created only by `loadConfig`. */
export interface Config {
  readonly nodeName: string;
  /** If `undefined`, the runtime persists a node ID in the data directory. */
  readonly nodeId: string | undefined;
  readonly locality: Locality | undefined;
  readonly nodeMeta: Readonly<Record<string, string>>;
  readonly datacenter: string;
  readonly primaryDatacenter: string;
  /** `undefined` only in development mode: everything stays in memory. */
  readonly dataDir: string | undefined;
  readonly devMode: boolean;
  readonly server: boolean;
  /** This server elects itself without waiting for others; also for `bootstrap_expect = 1`. */
  readonly bootstrap: boolean;
  /** Number of servers to wait for; 0 disables waiting. 1 is converted to `bootstrap`. */
  readonly bootstrapExpect: number;
  readonly pidFile: string | undefined;
  readonly addresses: AddressesConfig;
  readonly ports: PortsConfig;
  readonly unixSockets: UnixSocketsConfig;
  readonly tls: TlsConfig;
  readonly log: LogConfig;
  readonly raft: RaftConfig;
  /** Set on a server with `consensus = "etcd"`. */
  readonly etcd: EtcdConfig | undefined;
  readonly autopilot: AutopilotConfig;
  readonly gossip: GossipConfig;
  readonly join: JoinConfig;
  readonly limits: LimitsConfig;
  readonly queryTimes: QueryTimesConfig;
  readonly checksConfig: ChecksConfig;
  readonly externalChecks: ExternalChecksConfig;
  readonly acl: AclConfig;
  readonly http: HttpConfig;
  readonly dns: DnsConfig;
  readonly ui: UiConfig;
  readonly telemetry: TelemetryConfig;
  /** `undefined`: there is no audit log. */
  readonly audit: readonly AuditSinkConfig[] | undefined;
  readonly services: readonly ServiceDefinition[];
  readonly checks: readonly CheckDefinition[];
  /** Normalized config entries that the leader creates if they do not exist. */
  readonly configEntries: readonly ConfigEntry[];
  readonly watches: readonly Readonly<Record<string, unknown>>[];
  /** 0: the server's own minimum of 10 s. */
  readonly sessionTtlMinMs: number;
  readonly antiEntropyIntervalMs: number;
  readonly leaveOnTerminate: boolean;
  readonly skipLeaveOnInterrupt: boolean;
  readonly leaveDrainTimeMs: number;
  readonly rpcProtocol: number;
  readonly grpcKeepalive: { readonly intervalMs: number; readonly timeoutMs: number };
  readonly translateWanAddrs: boolean;
  readonly debug: boolean;
  readonly anonymousSignature: boolean;
  readonly coordinates: boolean;
  readonly remoteExec: boolean;
  readonly updateCheck: boolean;
  readonly hostNodeId: boolean;
  readonly connectEnabled: boolean;
  /** Decides connections that no intention matches; `undefined` leaves that to the default ACL policy. */
  readonly intentionPolicy: "allow" | "deny" | undefined;
  readonly peeringEnabled: boolean;
  readonly autoReloadConfig: boolean;
  /** Every accepted key, merged with its defaults, by path. */
  readonly settings: Settings;
}

import type { Given } from "./calls.ts";
import type { ConsulError } from "./errors.ts";
import type { CallOptions } from "./options.ts";
import type { CheckType, ServiceDefinition } from "./routes.schema.ts";

/** Status of a health check. */
export type HealthStatus = "passing" | "warning" | "critical";

/** A service instance to register. */
export interface Service {
  /** Name under which others discover the service. */
  readonly name: string;
  /** Instance ID, unique on the agent. Defaults to name, address and port; without a port, to a random ID. */
  readonly id?: string | undefined;
  /** Address at which others reach the instance. Defaults to the address of the agent's node. */
  readonly address?: string | undefined;
  /** Port of the instance. With `ports`, it selects the default port. */
  readonly port?: number | undefined;
  /** Named ports: `{ http: 8080, metrics: 9090 }`. The first is the default. Consul 1.16 has no named ports. */
  readonly ports?: Readonly<Record<string, number>> | undefined;
  /** Tags, by which discovery can filter. */
  readonly tags?: readonly string[] | undefined;
  /** Key-value metadata, such as a version. */
  readonly meta?: Readonly<Record<string, string>> | undefined;
  /** Relative share of the requests. Defaults to 1. */
  readonly weight?: number | undefined;
  /** The instance turns critical after this time without a heartbeat. Three are sent per TTL. Defaults to 15 s. */
  readonly ttlMs?: number | undefined;
  /** The agent deregisters an instance that stays critical for this long. Defaults to the minimum, one minute. */
  readonly deregisterAfterMs?: number | undefined;
  /**
   * Runs before each heartbeat. Returning false, throwing or taking over a third of the TTL marks the instance
   * critical. Without it, the instance is healthy while the event loop runs.
   */
  readonly health?:
    | (() => boolean | HealthStatus | void | Promise<boolean | HealthStatus | void>)
    | undefined;
  /** Further checks that the agent runs: `[{ HTTP: "http://localhost:8080/health", Interval: "10s" }]`. */
  readonly checks?: readonly Given<CheckType>[] | undefined;
  /**
   * Registers with a lease, for a process without a local agent: any agent can take the heartbeats. The address then
   * defaults to the one that the agent sees. This is a Proconsul extension.
   */
  readonly lease?: boolean | LeaseOptions | undefined;
  /** Further fields of the API's service definition, such as `Connect`. */
  readonly definition?: Given<ServiceDefinition> | undefined;
}

/** Places a leased instance in the catalog. */
export interface LeaseOptions {
  /** Name of its node. Defaults to `lease-` and the address, with dashes for its dots or colons. */
  readonly node?: string | undefined;
  /** Metadata of that node, if the lease creates it. */
  readonly nodeMeta?: Readonly<Record<string, string>> | undefined;
}

/** Options for `Consul.register`. */
export interface RegisterOptions {
  /** ACL token. */
  readonly token?: string | undefined;
  /** Namespace of the service. Defaults to the client's. */
  readonly namespace?: string | undefined;
  /** Cancels the call, or later deregisters the instance. */
  readonly signal?: AbortSignal | undefined;
  /** Called for each failed heartbeat. Heartbeats continue regardless. */
  readonly onError?: ((error: ConsulError) => void) | undefined;
  /**
   * Time to wait for an agent that is not yet running or ready; may be `Infinity`. Each failure meanwhile goes to
   * `onError`. Defaults to 0.
   */
  readonly waitForAgentMs?: number | undefined;
  /** Deregisters when the process exits or receives SIGINT or SIGTERM. Defaults to true. */
  readonly deregisterOnExit?: boolean | undefined;
}

/** Changes for `Registration.update`. An omitted field changes nothing. */
export interface ServiceChanges {
  /** Replaces all tags. */
  readonly tags?: readonly string[] | undefined;
  /** Tags to append, unless the instance has them. */
  readonly addTags?: readonly string[] | undefined;
  /** Tags to remove. */
  readonly removeTags?: readonly string[] | undefined;
  /** Metadata to set. Other keys stay. */
  readonly meta?: Readonly<Record<string, string>> | undefined;
  /** Metadata keys to remove. */
  readonly removeMeta?: readonly string[] | undefined;
  /** Relative share of the requests, from 1 to 65535. */
  readonly weight?: number | undefined;
  /** Share while a check has a warning, from 0 to 65535. */
  readonly warningWeight?: number | undefined;
}

/** A registered instance. Disposing deregisters it. */
export interface Registration extends AsyncDisposable {
  /** Instance ID. */
  readonly id: string;
  /**
   * Changes tags, metadata or weights atomically, and keeps the checks' state. Calls apply in order. Rejects with
   * `NOT_SUPPORTED` on Consul, and with `NOT_FOUND` while the instance is not registered.
   * Also rejects if the servers refuse the service. The agent then keeps the update, and tries again.
   */
  update(
    this: void,
    changes: ServiceChanges,
    options?: Pick<CallOptions, "signal" | "timeoutMs">,
  ): Promise<void>;
  /** Stops the heartbeats and deregisters the instance. Idempotent. */
  deregister(this: void): Promise<void>;
}

/** A healthy instance of a service. */
export interface Instance {
  /** Instance ID, unique on its node. */
  readonly id: string;
  /** Name of its node. */
  readonly node: string;
  /** Namespace in which it was found. */
  readonly namespace?: string;
  /** Datacenter that was asked, or else that of its node. */
  readonly datacenter?: string;
  /** Cluster peer from which it is imported, if any. */
  readonly peer?: string;
  /** Address of the instance, or else of its node. */
  readonly address: string;
  /** The named port that was requested, or else the default port; 0 if there is none. */
  readonly port: number;
  /** All named ports. */
  readonly ports: Readonly<Record<string, number>>;
  /** Base URL without a trailing slash, such as `http://10.0.0.7:8080`. */
  readonly url: string;
  /** Tags of the instance. */
  readonly tags: readonly string[];
  /** Key-value metadata of the instance. */
  readonly meta: Readonly<Record<string, string>>;
  /** Relative share of the requests. */
  readonly weight: number;
}

/** Options for `Consul.instances`. */
export interface InstanceOptions extends CallOptions {
  /** Selects the instances that have this tag, or all of these tags. */
  readonly tag?: string | readonly string[] | undefined;
  /** Selects a named port, and the instances that have it. */
  readonly port?: string | undefined;
  /** Filter expression, such as `Service.Meta.version == "2"`. */
  readonly filter?: string | undefined;
  /** Cluster peer from which the service is imported. */
  readonly peer?: string | undefined;
  /** Scheme of each instance's `url`. Defaults to `http`. */
  readonly scheme?: string | undefined;
}

/** Options for `Discovery.fetch`. Those of a request override those of `Consul.discover`. */
export interface FailoverOptions {
  /** Time for one instance to send the head of its response. Does not limit the body. Defaults to no limit. */
  readonly tryTimeoutMs?: number | undefined;
  /** Maximum number of instances to try. Defaults to all, of which at most 3 may receive the request. */
  readonly maxTries?: number | undefined;
  /** Methods that are safe to send twice, besides GET, HEAD and OPTIONS. */
  readonly retryMethods?: readonly string[] | undefined;
  /** Statuses, such as 503, after which a request that is safe to send twice goes to the next instance. */
  readonly retryStatuses?: readonly number[] | undefined;
}

/** Options for `Consul.discover`. */
export interface DiscoverOptions extends InstanceOptions, FailoverOptions {
  /**
   * Time to wait for an agent that is not yet running or ready; may be `Infinity`. Each failure meanwhile goes to
   * `onError`. Defaults to 0.
   */
  readonly waitForAgentMs?: number | undefined;
  /** Cancels the call, or later closes the discovery. */
  readonly signal?: AbortSignal | undefined;
  /** Called for each failed update. The last known instances stay in use, and updates are retried. */
  readonly onError?: ((error: ConsulError) => void) | undefined;
  /** Called when the healthy instances change. */
  readonly onChange?: ((instances: readonly Instance[]) => void) | undefined;
}

/** The healthy instances of a service, kept up to date. Keeps the process alive until it is closed or disposed. */
export interface Discovery extends Disposable {
  /** The current instances; may be empty. */
  readonly instances: readonly Instance[];
  /** Returns the next instance by weighted round robin. Throws `NO_INSTANCES` if there is none. */
  pick(this: void): Instance;
  /** Like `pick`, but waits for an instance. Rejects with `NO_INSTANCES` after `timeoutMs`, by default 30 s. */
  wait(this: void, options?: Pick<CallOptions, "signal" | "timeoutMs">): Promise<Instance>;
  /**
   * Fetches a path such as `/orders?id=7` from the next instance. Tries another after a failure to connect, and for
   * GET, HEAD and OPTIONS also after a reset or a timeout. An instance that keeps failing is skipped for a while.
   */
  fetch(this: void, path: string, init?: RequestInit & FailoverOptions): Promise<Response>;
  /** Stops the updates. Idempotent. */
  close(this: void): void;
}

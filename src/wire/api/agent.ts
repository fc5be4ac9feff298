/** Endpoints of the local agent: status, services, checks, events and streams. */
import { list, map } from "../schema/collections.ts";
import { AgentService } from "../definitions/agent-service.ts";
import { HealthCheck } from "../structs/catalog.ts";
import { Member, UserEvent } from "../structs/gossip.ts";
import { CheckDefinition } from "../definitions/check.ts";
import { ServiceDefinition } from "../definitions/service.ts";
import { ServiceUpdate, UpdatedService } from "../definitions/service-update.ts";
import { checkDetails } from "./details/health.ts";
import { serviceRegistrationDetails } from "./details/services.ts";
import { streamDetails } from "./details/stream.ts";
import {
  area,
  keylessArea,
  bytesOf,
  choice,
  duration,
  destructive,
  flag,
  nothing,
  plain,
  text,
  texts,
  integerParameter,
  unsigned,
} from "./operation.ts";
import {
  AgentHost,
  AgentMetrics,
  MetricsHistory,
  AgentSelf,
  AgentServiceHealth,
  AgentVersion,
  CheckUpdate,
  SecurityPoint,
} from "./responses.ts";
import { blocking, consistency, datacenter, filter } from "./parameters.ts";
import { AgentToken } from "../structs/acl.ts";
import { streamRead } from "../rpc/stream-methods.ts";
import { internalEventFire } from "../rpc/gossip-methods.ts";
import { servedBy } from "./rpc-operation.ts";

const wan = {
  wan: flag("`wan=1` uses the WAN gossip pool instead of the LAN pool."),
} as const;
const maintenance = {
  enable: choice("`true` enables maintenance mode; `false` disables it."),
  reason: text("Reason shown on the maintenance check."),
} as const;

export const agentApi = keylessArea("Agent", "Status and control of the agent that receives the request.", {
  "/v1/agent/self": {
    GET: {
      summary: "Reads the agent's configuration, gossip member entry, coordinate and statistics.",
      permissions: ["agent:read"],
      tenancy: "cluster",
      response: AgentSelf,
    },
  },
  "/v1/agent/version": {
    GET: {
      summary:
        "Reads the Consul version that the agent is compatible with. The header `X-Proconsul-Version` has its own.",
      permissions: [],
      tenancy: "cluster",
      response: AgentVersion,
    },
  },
  "/v1/agent/host": {
    GET: {
      summary: "Reads information about the agent's host.",
      permissions: ["operator:read"],
      tenancy: "cluster",
      response: AgentHost,
    },
  },
  "/v1/agent/members": {
    GET: {
      summary: "Lists the gossip members known to the agent.",
      permissions: ["node:read"],
      tenancy: "cluster",
      query: { ...wan, segment: text("Only `_all` is supported, and has no effect."), ...filter },
      response: list(Member),
    },
  },
  "/v1/agent/metrics": {
    GET: {
      summary: "Reads the metrics of the last completed interval.",
      permissions: ["agent:read"],
      tenancy: "cluster",
      query: {
        format: text(
          "`prometheus` selects the Prometheus text format, as does the `Accept` header that Prometheus sends; see [Monitoring](../operate/monitoring.md). Counters start at 0, except that `cache.TYPE.*` and series with an unbounded label appear on their first event. Gauges and timers appear with their first value, and quantiles cover ten seconds.",
          plain("Metrics in the Prometheus text format."),
        ),
      },
      response: AgentMetrics,
    },
  },
  "/v1/agent/metrics/history": {
    GET: {
      summary: "Returns the last hour of the main metrics, from the agent's memory. A Proconsul extension.",
      permissions: ["agent:read"],
      tenancy: "cluster",
      response: MetricsHistory,
    },
  },
  "/v1/agent/metrics/stream": {
    GET: {
      summary: "Streams the metrics of each interval until the client disconnects.",
      permissions: ["agent:read"],
      tenancy: "cluster",
      response: plain("One JSON object per line, in the format of `/v1/agent/metrics`."),
    },
  },
  "/v1/agent/monitor": {
    GET: {
      summary: "Streams the agent's log until the client disconnects.",
      permissions: ["agent:read"],
      tenancy: "cluster",
      query: {
        loglevel: text("Minimum level: `trace`, `debug`, `info`, `warn` or `error`. The default is `info`."),
        logjson: flag("Formats each line as a JSON object."),
      },
      response: plain("Log lines."),
      example: "curl -N 'http://127.0.0.1:8500/v1/agent/monitor?loglevel=debug'",
    },
  },
  "/v1/agent/join/{address}": {
    PUT: {
      summary: "Joins a cluster through the member at this address.",
      permissions: ["agent:write"],
      tenancy: "cluster",
      query: wan,
      response: nothing,
    },
  },
  "/v1/agent/force-leave/{node}": {
    PUT: {
      summary: "Forces a failed member into the left state.",
      permissions: ["operator:write"],
      tenancy: "cluster",
      query: { ...wan, prune: flag("Removes the member from the member list immediately.") },
      response: nothing,
    },
  },
  "/v1/agent/leave": {
    PUT: {
      summary:
        "Gracefully leaves the cluster and shuts the agent down. A server first waits while that would cost the quorum, and responds with 409 after `quorum_wait_time`.",
      permissions: ["agent:write"],
      tenancy: "cluster",
      query: { force: destructive(flag("Leaves even if that costs the quorum. A Proconsul extension.")) },
      response: nothing,
    },
  },
  "/v1/agent/reload": {
    PUT: {
      summary: "Reloads the agent's configuration.",
      permissions: ["agent:write"],
      tenancy: "cluster",
      response: nothing,
    },
  },
  "/v1/agent/maintenance": {
    PUT: {
      summary: "Enables or disables maintenance mode for the node.",
      permissions: ["node:write"],
      tenancy: "cluster",
      query: maintenance,
      response: nothing,
      example: "curl -X PUT 'http://127.0.0.1:8500/v1/agent/maintenance?enable=true&reason=new+disk'",
    },
  },
});

export const agentTokenApi = keylessArea(
  "Agent tokens",
  "ACL tokens that the agent uses for its own requests, and for requests without a token.",
  {
    "/v1/agent/token/{kind}": {
      PUT: {
        summary:
          "Updates an agent token: `default`, `agent`, `agent_recovery`, `replication`, `dns` or " +
          "`config_file_service_registration`.",
        permissions: ["agent:write"],
        tenancy: "cluster",
        body: AgentToken,
        response: nothing,
      },
    },
  },
);

export const agentServiceApi = keylessArea(
  "Agent services",
  "The agent syncs its services to the catalog, and restores any that are removed there (anti-entropy).",
  {
    "/v1/agent/services": {
      GET: {
        summary: "Lists the agent's services, keyed by ID.",
        permissions: ["service:read"],
        tenancy: "namespace",
        query: filter,
        response: map(AgentService),
      },
    },
    "/v1/agent/service/{id}": {
      GET: {
        summary: "Reads a service. With `hash`, blocks until it changes.",
        details:
          "On a node with an IPv6 address, a sidecar without an address has the header " +
          "`X-Proconsul-Bind-Address: ::`, which tells `connect proxy` to listen on both families.",
        permissions: ["service:read"],
        tenancy: "namespace",
        query: {
          hash: text("Blocks until the service's `ContentHash` differs from this value."),
          wait: duration("Maximum time to block. The default is `5m`, and the limit is `10m`."),
        },
        response: AgentService,
      },
    },
    "/v1/agent/service/register": {
      PUT: {
        summary: "Registers a service with its checks, replacing any service with the same ID.",
        details: serviceRegistrationDetails,
        permissions: ["service:write"],
        tenancy: "namespace",
        query: {
          "replace-existing-checks": choice(
            "If `true` or empty, removes existing checks that are not in the body.",
          ),
        },
        body: ServiceDefinition,
        response: nothing,
        example: `curl -X PUT 'http://127.0.0.1:8500/v1/agent/service/register' \\
  -d '{"Name": "web", "Port": 8080, "Check": {"HTTP": "http://localhost:8080/health", "Interval": "10s"}}'`,
      },
    },
    // A path below `service/` would hide the services whose ID begins with `update/`.
    "/v1/agent/service-update/{id}": {
      PUT: {
        summary:
          "Changes a service's tags, metadata or weights, and keeps its checks. A Proconsul extension.",
        permissions: ["service:write"],
        tenancy: "namespace",
        body: ServiceUpdate,
        response: UpdatedService,
      },
    },
    "/v1/agent/service/deregister/{id}": {
      PUT: {
        summary: "Deregisters a service and its checks.",
        permissions: ["service:write"],
        tenancy: "namespace",
        response: nothing,
      },
    },
    "/v1/agent/service/maintenance/{id}": {
      PUT: {
        summary: "Enables or disables maintenance mode for a service.",
        permissions: ["service:write"],
        tenancy: "namespace",
        query: maintenance,
        response: nothing,
      },
    },
    "/v1/agent/health/service/id/{id}": {
      GET: {
        summary:
          "Reports a service's health as a status code: 200 passing, 429 warning, 503 critical, 404 not found.",
        permissions: ["service:read"],
        tenancy: "namespace",
        query: { format: text("`text` returns only the status, as plain text.", plain("The status.")) },
        response: AgentServiceHealth,
        jsonErrors: [404, 429, 503],
      },
    },
    "/v1/agent/health/service/name/{service}": {
      GET: {
        summary:
          "Reports the worst health of all local instances of a service, with the same status codes as by ID.",
        permissions: ["service:read"],
        tenancy: "namespace",
        query: { format: text("`text` returns only the status, as plain text.", plain("The status.")) },
        response: list(AgentServiceHealth),
        jsonErrors: [404, 429, 503],
      },
    },
  },
);

const eitherWrite = ["node:write", "service:write"] as const;
const report = (status: string) =>
  ({
    PUT: {
      summary: `Sets a TTL check to \`${status}\`.`,
      permissions: eitherWrite,
      tenancy: "namespace",
      query: { note: text("Sets the check's output.") },
      response: nothing,
    },
  }) as const;

export const agentCheckApi = keylessArea(
  "Agent checks",
  "A check belongs to the node or to one of the agent's services.",
  {
    "/v1/agent/checks": {
      GET: {
        summary: "Lists the agent's checks, keyed by ID.",
        permissions: ["node:read", "service:read"],
        tenancy: "namespace",
        query: filter,
        response: map(HealthCheck),
      },
    },
    "/v1/agent/check/register": {
      PUT: {
        summary: "Registers a check. `ServiceID` associates it with a service.",
        details: checkDetails,
        permissions: eitherWrite,
        tenancy: "namespace",
        body: CheckDefinition,
        response: nothing,
        example: `curl -X PUT 'http://127.0.0.1:8500/v1/agent/check/register' \\
  -d '{"Name": "disk", "TTL": "30s"}'`,
      },
    },
    "/v1/agent/check/deregister/{id}": {
      PUT: {
        summary: "Deregisters a check.",
        permissions: eitherWrite,
        tenancy: "namespace",
        response: nothing,
      },
    },
    "/v1/agent/check/pass/{id}": report("passing"),
    "/v1/agent/check/warn/{id}": report("warning"),
    "/v1/agent/check/fail/{id}": report("critical"),
    "/v1/agent/check/update/{id}": {
      PUT: {
        summary: "Sets the `Status` (`passing`, `warning` or `critical`) and `Output` of a TTL check.",
        permissions: eitherWrite,
        tenancy: "namespace",
        body: CheckUpdate,
        response: nothing,
      },
    },
  },
);

export const eventApi = keylessArea(
  "Events",
  "User events are short messages gossiped to all agents. They may be lost or delivered twice.",
  {
    "/v1/event/fire/{name}": {
      PUT: {
        ...servedBy(internalEventFire),
        summary: "Fires a user event.",
        scheduling: "creation",
        query: {
          ...datacenter,
          node: text("Regular expression that selects nodes by name."),
          service: text("Regular expression that selects nodes by the names of their services."),
          tag: text("With `service`: regular expression that one of the service's tags must match."),
        },
        body: bytesOf("The payload; a few hundred bytes at most."),
        response: UserEvent,
      },
    },
    "/v1/event/list": {
      GET: {
        summary: "Lists the last 256 events that the agent received.",
        permissions: ["event:read"],
        tenancy: "cluster",
        query: { name: text("Filters by event name."), ...blocking, index: unsigned(blocking.index) },
        response: list(UserEvent),
      },
    },
  },
);

export const streamApi = area("Change stream", "A Proconsul extension.", {
  "/v1/stream": {
    GET: {
      ...servedBy(streamRead),
      summary: "Streams the current state and all later changes as server-sent events.",
      keys: { in: "topics" },
      details: streamDetails,
      query: {
        topic: texts(
          "`kv:PREFIX`, `folder:PREFIX`, `key:NAME`, `health:SERVICE`, `checks:STATE`, `services`, `nodes`, " +
            "`catalog`, `sessions`, `locks`, `config`, `transitions`, `activity`, `events` or `events:NAME`.",
        ),
        index: text("Resumes after the event with this ID, like the `Last-Event-ID` header."),
        changes: flag("Sends only changes and never a snapshot, even after a long disconnection."),
        ...datacenter,
        ...consistency,
      },
      response: {
        media: "text/event-stream",
        description: "See [Watches](../build/watches.md#change-stream).",
      },
      example: "curl -N 'http://127.0.0.1:8500/v1/stream?topic=kv:app/&topic=health:web'",
    },
  },
});

export const securityApi = keylessArea("Security", "See [Hardening](../secure/checklist.md).", {
  "/v1/agent/security": {
    GET: {
      summary: "Reports weaknesses in the agent's security configuration. A Proconsul extension.",
      permissions: ["agent:read"],
      tenancy: "cluster",
      response: list(SecurityPoint),
      example: "curl http://127.0.0.1:8500/v1/agent/security",
    },
  },
});

export const profileApi = keylessArea(
  "Profiling",
  "Profiles for `go tool pprof` and compatible tools. Requires `enable_debug` if ACLs are disabled.",
  {
    "/debug/pprof/{profile}": {
      GET: {
        summary: "Captures a profile of the agent: `profile`, `trace`, `heap`, `goroutine` or `cmdline`.",
        permissions: ["operator:read"],
        tenancy: "cluster",
        query: {
          seconds: integerParameter(
            "Duration in seconds. The default is 30 for `profile` and 1 for `trace`.",
          ),
        },
        response: bytesOf("A pprof profile, or a trace for `go tool trace`."),
      },
    },
  },
);

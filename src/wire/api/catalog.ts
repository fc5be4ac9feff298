/** The catalog: nodes, services and checks of a whole datacenter. */
import { ServiceNode } from "../definitions/service-node.ts";
import { catalogGatewayServices } from "../rpc/operator-methods.ts";
import { list, map, ptr } from "../schema/collections.ts";
import { bool, str } from "../schema/scalars.ts";
import {
  CheckServiceNode,
  DeregisterRequest,
  HealthCheck,
  Node,
  NodeServiceList,
  NodeServices,
  RegisterRequest,
} from "../structs/catalog.ts";
import { CatalogSummary, NodeInfo } from "../structs/dump.ts";
import { GatewayService } from "../structs/operator-state.ts";
import { NodeState } from "../structs/node-state.ts";
import {
  LinkedServiceSummary,
  ServiceState,
  ServiceSummary,
  ServiceTopologyHttpResponse,
} from "../structs/service-summary.ts";
import { ServiceExplanation } from "./responses.ts";
import { catalogWriteDetails, serviceListDetails } from "./details/acl.ts";
import {
  nodeSummaryDetails,
  ownershipDetails,
  serviceSummaryDetails,
  stickyDetails,
} from "./details/services.ts";
import { area, flag, plain, text, texts } from "./operation.ts";
import {
  cached,
  centralConfig,
  consistency,
  datacenter,
  filter,
  near,
  nodeMeta,
  pages,
  peer,
  reads,
} from "./parameters.ts";
import { rpc } from "./rpc-operation.ts";

const both = ["node:read", "service:read"] as const;
const instances = {
  ...reads,
  ...peer,
  ...filter,
  ...cached,
  tag: texts("Filters instances by tag. If repeated, all tags must match."),
  ...nodeMeta,
  ...near,
  ...centralConfig,
  ...pages,
} as const;

export const catalogApi = area(
  "Catalog",
  "The nodes, services and checks of a datacenter. Services that have a local agent register there: see " +
    "[Agent services](#agent-services).",
  {
    "/v1/catalog/register": {
      PUT: {
        summary: "Registers or updates a node, optionally with a service and checks.",
        details: catalogWriteDetails,
        permissions: ["node:write", "service:write"],
        body: RegisterRequest,
        response: bool,
        example: `curl -X PUT 'http://127.0.0.1:8500/v1/catalog/register' \\
  -d '{"Node": "printer", "Address": "10.0.0.9", "Service": {"Service": "ipp", "Port": 631}}'`,
      },
    },
    "/v1/catalog/deregister": {
      PUT: {
        summary: "Deregisters a node, or one of its services or checks.",
        details: stickyDetails,
        permissions: ["node:write", "service:write"],
        query: {
          sticky: flag(
            "Also deregisters it on the node's agent, so that anti-entropy does not restore it; " +
              "see [Services](../build/services.md#why-a-deregistered-service-reappears).",
          ),
        },
        body: DeregisterRequest,
        response: bool,
      },
    },
    "/v1/catalog/datacenters": {
      GET: {
        summary: "Lists the datacenters, nearest first.",
        permissions: [],
        query: cached,
        response: list(str),
      },
    },
    "/v1/catalog/nodes": {
      GET: {
        summary: "Lists the nodes.",
        permissions: ["node:read"],
        query: { ...reads, ...peer, ...filter, ...nodeMeta, ...near, ...pages },
        response: list(Node),
      },
    },
    "/v1/catalog/services": {
      GET: {
        summary: "Lists all service names with their tags.",
        details: serviceListDetails,
        permissions: ["service:read"],
        query: { ...reads, ...peer, ...filter, ...cached, ...nodeMeta, ...pages },
        response: map(list(str)),
      },
    },
    "/v1/catalog/service/{service}": {
      GET: {
        summary: "Lists the instances of a service, regardless of health.",
        permissions: both,
        query: instances,
        response: list(ServiceNode),
      },
    },
    "/v1/catalog/connect/{service}": {
      GET: {
        summary: "Lists the mesh-capable instances of a service: proxies and Connect-native instances.",
        permissions: both,
        query: instances,
        response: list(ServiceNode),
      },
    },
    "/v1/catalog/node/{node}": {
      GET: {
        summary: "Reads a node and its services, keyed by ID. Returns `null` if the node does not exist.",
        permissions: both,
        query: { ...reads, ...peer, ...filter },
        response: ptr(NodeServices),
      },
    },
    "/v1/catalog/node-services/{node}": {
      GET: {
        summary: "Reads a node with its services as a list.",
        permissions: both,
        query: { ...reads, ...peer, ...filter, ...centralConfig },
        response: NodeServiceList,
      },
    },
    "/v1/catalog/gateway-services/{gateway}": {
      GET: rpc(catalogGatewayServices, {
        summary: "Lists the services linked to a gateway.",
        query: reads,
        response: list(GatewayService),
        request: { ServiceName: "{gateway}" },
        missing: "Missing gateway name",
        reply: "Services",
        reportsConsistency: true,
      }),
    },
  },
);

const timestamps = {
  timestamps: flag(
    "Adds `LastTransition` to each check: the time of its last status change, by the leader's clock.",
  ),
} as const;
const checks = { ...reads, ...peer, ...filter, ...timestamps, ...pages } as const;
const healthy = {
  ...instances,
  passing: flag(
    "Returns only instances whose checks are all passing, and those that a " +
      "[minimum healthy share](../build/health-checks.md#minimum-healthy-share) keeps.",
  ),
  ...timestamps,
} as const;

export const healthApi = area("Health", "Health checks and service health across a datacenter.", {
  "/v1/health/service/{service}": {
    GET: {
      summary: "Lists the instances of a service with their nodes and checks.",
      permissions: both,
      query: healthy,
      response: list(CheckServiceNode),
      example: "curl 'http://127.0.0.1:8500/v1/health/service/web?passing&near=_agent'",
    },
  },
  "/v1/health/connect/{service}": {
    GET: {
      summary: "Lists the mesh-capable instances of a service with their nodes and checks.",
      permissions: both,
      query: healthy,
      response: list(CheckServiceNode),
    },
  },
  "/v1/health/ingress/{service}": {
    GET: {
      summary: "Lists the ingress gateway instances of a service with their nodes and checks.",
      permissions: both,
      query: healthy,
      response: list(CheckServiceNode),
    },
  },
  "/v1/health/checks/{service}": {
    GET: {
      summary: "Lists the checks of a service.",
      permissions: both,
      query: { ...checks, ...nodeMeta, ...near },
      response: list(HealthCheck),
    },
  },
  "/v1/health/node/{node}": {
    GET: {
      summary: "Lists the checks of a node.",
      permissions: both,
      query: checks,
      response: list(HealthCheck),
    },
  },
  "/v1/health/state/{state}": {
    GET: {
      summary: "Lists the checks in a state: `passing`, `warning`, `critical` or `any`.",
      permissions: both,
      query: { ...checks, ...nodeMeta, ...near },
      response: list(HealthCheck),
    },
  },
});

export const explainApi = area("Service ownership", "A Proconsul extension.", {
  "/v1/explain/service/{node}/{id}": {
    GET: {
      summary:
        "Reports a service's owner, and [why it reappears](../build/services.md#why-a-deregistered-service-reappears).",
      details: ownershipDetails,
      permissions: both,
      query: { ...datacenter, ...consistency },
      response: ServiceExplanation,
    },
  },
});

const shortRows = "Returns summary rows, as in the [change stream](../build/watches.md#change-stream).";
const lists = { ...reads, ...peer, ...filter, ...pages } as const;

export const uiApi = area(
  "Web UI",
  "Internal endpoints for the web UI. Other clients should use the catalog and health endpoints.",
  {
    "/v1/internal/ui/nodes": {
      GET: {
        summary: "Lists nodes with their services and checks, including those imported from peers.",
        details: nodeSummaryDetails,
        permissions: both,
        query: { ...lists, summary: flag(shortRows, list(NodeState)) },
        response: list(NodeInfo),
      },
    },
    "/v1/internal/ui/node/{node}": {
      GET: {
        summary: "Reads a node with its services and checks.",
        permissions: both,
        query: { ...reads, ...peer },
        response: NodeInfo,
        mayBeAbsent: true,
      },
    },
    "/v1/internal/ui/services": {
      GET: {
        summary: "Lists services with instance and check counts, including those imported from peers.",
        details: serviceSummaryDetails,
        permissions: both,
        query: { ...lists, summary: flag(shortRows, list(ServiceState)) },
        response: list(ServiceSummary),
      },
    },
    "/v1/internal/ui/exported-services": {
      GET: {
        summary: "Lists the names of the services exported to a peer.",
        permissions: ["service:read"],
        query: { peer: text("Peer name. Required."), ...reads },
        response: list(ServiceSummary),
      },
    },
    "/v1/internal/ui/gateway-services-nodes/{gateway}": {
      GET: {
        summary: "Lists the services linked to a gateway, with their gateway addresses.",
        permissions: ["service:read"],
        query: reads,
        response: list(LinkedServiceSummary),
      },
    },
    "/v1/internal/ui/service-topology/{service}": {
      GET: {
        summary: "Lists the upstreams and downstreams of a mesh service, with their intention decisions.",
        permissions: ["service:read"],
        query: {
          kind: text(
            "Service kind: empty for an ordinary service, `ingress-gateway` or `api-gateway`. Required.",
          ),
          ...reads,
        },
        response: ServiceTopologyHttpResponse,
      },
    },
    "/v1/internal/ui/catalog-overview": {
      GET: {
        summary: "Counts nodes, services and checks by health status.",
        permissions: ["operator:read"],
        query: { ...datacenter, ...consistency },
        response: CatalogSummary,
      },
    },
  },
);

export const metricsProxyPath = "/v1/internal/ui/metrics-proxy/";

export const uiMetricsApi = area(
  "UI metrics proxy",
  "The web UI reads chart data from an external metrics server through this proxy.",
  {
    "/v1/internal/ui/metrics-proxy/{path}": {
      GET: {
        summary:
          "Proxies the path and query to the server at `ui_config.metrics_proxy.base_url`. Send the ACL token in a header: `?token=` grants nothing here, and is forwarded unless it equals that token or the agent's default token.",
        permissions: both,
        query: { query: text("Prometheus query. Other parameters are forwarded too.") },
        response: plain("The metrics server's response."),
      },
    },
  },
);

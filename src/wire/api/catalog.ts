/** The catalog: nodes, services and checks of a whole datacenter. */
import * as codes from "../../domain/errors/codes.ts";
import { DnsExplanation } from "../dns/explanation.ts";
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
  TimedHealthCheck,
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
import { keylessArea, flag, plain, required, text, texts } from "./operation.ts";
import {
  cached,
  centralConfig,
  consistency,
  datacenter,
  filter,
  near,
  nodeMeta,
  pages,
  passing,
  peer,
  reads,
  tags,
  timestamps,
} from "./parameters.ts";
import { rpc, servedBy, parsedRpc } from "./rpc-operation.ts";
import {
  internalCatalogOverview,
  internalServiceDump,
  internalNodeInfo,
  internalNodeDump,
} from "../rpc/dump-methods.ts";
import {
  internalServiceTopology,
  internalGatewayServiceDump,
  internalExportedToPeer,
} from "../rpc/mesh-methods.ts";
import {
  healthChecksInState,
  healthNodeChecks,
  healthServiceChecks,
  healthServiceNodes,
  catalogNodeServiceList,
  catalogNodeServices,
  catalogServiceNodes,
  catalogServices,
  catalogNodes,
  catalogDatacenters,
  catalogDeregister,
  catalogRegister,
} from "../rpc/methods.ts";
import { catalogServiceCache } from "../rpc/cache-types.ts";
import { withTags } from "../summaries/lists.ts";
import { translateNode, translateServiceNode } from "../summaries/addresses.ts";

const both = ["node:read", "service:read"] as const;
const instances = {
  ...reads,
  ...peer,
  ...filter,
  ...cached,
  ...tags,
  ...nodeMeta,
  ...near,
  ...centralConfig,
  ...pages,
} as const;

/** The tags would be those of a proxy or a gateway. Consul's servers ignore them too. */
const ignoredTags = { tag: texts("Has no effect; use `filter`.") } as const;

/** Every server has these methods in the default namespace. */
const discovery = { reportsConsistency: true, unsupported: `A namespace ${codes.olderServer.text}` } as const;

const instanceList = {
  ...discovery,
  missing: "Missing service name",
  cache: catalogServiceCache,
  reply: "ServiceNodes",
  list: {
    cursor: (row: ServiceNode) => [row.Node, row.ServiceName, row.ServiceID],
    translate: translateServiceNode,
    // Clients expect empty lists and maps where the store has null.
    show: (row: ServiceNode): ServiceNode => ({
      ...row,
      ServiceTags: row.ServiceTags ?? [],
      ServiceMeta: row.ServiceMeta ?? {},
    }),
  },
} as const;

export const catalogApi = keylessArea(
  "Catalog",
  "The nodes, services and checks of a datacenter. Services that have a local agent register there: see " +
    "[Agent services](#agent-services).",
  {
    "/v1/catalog/register": {
      PUT: {
        ...servedBy(catalogRegister),
        summary: "Registers or updates a node, optionally with a service and checks.",
        details: catalogWriteDetails,
        body: RegisterRequest,
        response: bool,
        example: `curl -X PUT 'http://127.0.0.1:8500/v1/catalog/register' \\
  -d '{"Node": "printer", "Address": "10.0.0.9", "Service": {"Service": "ipp", "Port": 631}}'`,
      },
    },
    "/v1/catalog/deregister": {
      PUT: {
        ...servedBy(catalogDeregister),
        summary: "Deregisters a node, or one of its services or checks.",
        details: stickyDetails,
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
        ...servedBy(catalogDatacenters),
        summary: "Lists the datacenters, nearest first.",
        query: cached,
        response: list(str),
      },
    },
    "/v1/catalog/nodes": {
      GET: parsedRpc(catalogNodes, {
        summary: "Lists the nodes.",
        query: { ...reads, ...peer, ...filter, ...nodeMeta, ...near, ...pages },
        response: list(Node),
        ...discovery,
        reply: "Nodes",
        list: { cursor: (node: Node) => [node.Node], translate: translateNode },
      }),
    },
    "/v1/catalog/services": {
      GET: {
        ...servedBy(catalogServices),
        summary: "Lists all service names with their tags.",
        details: serviceListDetails,
        query: { ...reads, ...peer, ...filter, ...cached, ...nodeMeta, ...pages },
        response: map(list(str)),
      },
    },
    "/v1/catalog/service/{service}": {
      GET: rpc(catalogServiceNodes, {
        summary: "Lists the instances of a service, regardless of health.",
        query: instances,
        response: list(ServiceNode),
        request: { ServiceName: "{service}", MergeCentralConfig: "?merge-central-config" },
        ...instanceList,
      }),
    },
    "/v1/catalog/connect/{service}": {
      GET: rpc(catalogServiceNodes, {
        summary: "Lists the mesh-capable instances of a service: proxies and Connect-native instances.",
        query: { ...instances, ...ignoredTags },
        response: list(ServiceNode),
        request: {
          ServiceName: "{service}",
          MergeCentralConfig: "?merge-central-config",
          Connect: () => true,
        },
        ...instanceList,
      }),
    },
    "/v1/catalog/node/{node}": {
      GET: {
        ...servedBy(catalogNodeServices),
        summary: "Reads a node and its services, keyed by ID. Returns `null` if the node does not exist.",
        query: { ...reads, ...peer, ...filter },
        response: ptr(NodeServices),
      },
    },
    "/v1/catalog/node-services/{node}": {
      GET: {
        ...servedBy(catalogNodeServiceList),
        summary: "Reads a node with its services as a list.",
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

const checks = { ...reads, ...peer, ...filter, ...timestamps, ...pages } as const;
const healthy = { ...instances, ...passing, ...timestamps } as const;

const checkList = {
  ...discovery,
  reply: "HealthChecks",
  list: {
    cursor: (check: HealthCheck) => [check.Node, check.CheckID],
    show: withTags,
    variant: { flag: "timestamps", codec: TimedHealthCheck },
  },
} as const;

export const healthApi = keylessArea("Health", "Health checks and service health across a datacenter.", {
  "/v1/health/service/{service}": {
    GET: {
      ...servedBy(healthServiceNodes),
      summary: "Lists the instances of a service with their nodes and checks.",
      query: healthy,
      response: list(CheckServiceNode),
      example: "curl 'http://127.0.0.1:8500/v1/health/service/web?passing&near=_agent'",
    },
  },
  "/v1/health/connect/{service}": {
    GET: {
      ...servedBy(healthServiceNodes),
      summary: "Lists the mesh-capable instances of a service with their nodes and checks.",
      query: {
        ...healthy,
        tag: texts("Selects by the tags of the proxy. Terminating gateways always match."),
      },
      response: list(CheckServiceNode),
    },
  },
  "/v1/health/ingress/{service}": {
    GET: {
      ...servedBy(healthServiceNodes),
      summary: "Lists the ingress gateway instances of a service with their nodes and checks.",
      query: { ...healthy, peer: text("Has no effect: ingress gateways are local.") },
      response: list(CheckServiceNode),
    },
  },
  "/v1/health/checks/{service}": {
    GET: rpc(healthServiceChecks, {
      summary: "Lists the checks of a service.",
      query: { ...checks, ...nodeMeta, ...near },
      response: list(HealthCheck),
      request: { ServiceName: "{service}" },
      missing: "Missing service name",
      ...checkList,
    }),
  },
  "/v1/health/node/{node}": {
    GET: rpc(healthNodeChecks, {
      summary: "Lists the checks of a node.",
      query: checks,
      response: list(HealthCheck),
      request: { Node: "{node}" },
      missing: "Missing node name",
      ...checkList,
    }),
  },
  "/v1/health/state/{state}": {
    GET: rpc(healthChecksInState, {
      summary: "Lists the checks in a state: `passing`, `warning`, `critical` or `any`.",
      query: { ...checks, ...nodeMeta, ...near },
      response: list(HealthCheck),
      request: { State: "{state}" },
      missing: "Missing check state",
      ...checkList,
    }),
  },
});

export const explainApi = keylessArea("Service ownership", "A Proconsul extension.", {
  "/v1/explain/service/{node}/{id}": {
    GET: {
      summary:
        "Reports a service's owner, and [why it reappears](../build/services.md#why-a-deregistered-service-reappears).",
      details: ownershipDetails,
      permissions: both,
      tenancy: "namespace",
      query: { ...datacenter, ...consistency },
      response: ServiceExplanation,
    },
  },
});

export const dnsApi = keylessArea(
  "DNS",
  "A Proconsul extension; see [DNS](../build/dns.md#troubleshooting).",
  {
    "/v1/agent/dns/explain": {
      GET: {
        summary:
          "Resolves a name as this agent's DNS server does, and reports why it fails or lacks instances.",
        details: `It also needs read access to the service, node or prepared query that the name refers to. Instances that the token
may not read count as absent. Reverse lookups, and names that go to a recursor, get status 400.

\`Instances\` counts the instances that match, healthy or not, and \`Node\` is the node that matches. \`UDPAnswers\` counts the
records that a query without EDNS gets. \`RecordLimit\` is \`a_record_limit\`, if the answer has reached it. \`Causes\` has up to
100 omissions of each kind, and the \`Count\` of the last includes the rest.`,
        permissions: ["agent:read"],
        tenancy: "cluster",
        query: {
          name: required(text("A DNS name, or a service's name without dots. Required.")),
          type: text(
            "`A`, `AAAA`, `SRV`, `TXT` or `ANY`. Default: `SRV` if the name begins with `_`, or else `A`.",
          ),
        },
        response: DnsExplanation,
        example: "curl 'http://127.0.0.1:8500/v1/agent/dns/explain?name=web.service.consul'",
      },
    },
  },
);

const shortRows = "Returns summary rows, as in the [change stream](../build/watches.md#change-stream).";
const lists = { ...reads, ...peer, ...filter, ...pages } as const;

export const uiApi = keylessArea(
  "Web UI",
  "Internal endpoints for the web UI. Other clients should use the catalog and health endpoints.",
  {
    "/v1/internal/ui/nodes": {
      GET: {
        ...servedBy(internalNodeDump),
        summary: "Lists nodes with their services and checks, including those imported from peers.",
        details: nodeSummaryDetails,
        query: { ...lists, summary: flag(shortRows, list(NodeState)) },
        response: list(NodeInfo),
      },
    },
    "/v1/internal/ui/node/{node}": {
      GET: {
        ...servedBy(internalNodeInfo),
        summary: "Reads a node with its services and checks.",
        query: { ...reads, ...peer },
        response: NodeInfo,
        mayBeAbsent: true,
      },
    },
    "/v1/internal/ui/services": {
      GET: {
        ...servedBy(internalServiceDump),
        summary: "Lists services with instance and check counts, including those imported from peers.",
        details: serviceSummaryDetails,
        query: { ...lists, summary: flag(shortRows, list(ServiceState)) },
        response: list(ServiceSummary),
      },
    },
    "/v1/internal/ui/exported-services": {
      GET: {
        ...servedBy(internalExportedToPeer),
        summary: "Lists the names of the services exported to a peer.",
        query: { peer: text("Peer name. Required."), ...reads },
        response: list(ServiceSummary),
      },
    },
    "/v1/internal/ui/gateway-services-nodes/{gateway}": {
      GET: {
        ...servedBy(internalGatewayServiceDump),
        summary: "Lists the services linked to a gateway, with their gateway addresses.",
        query: reads,
        response: list(LinkedServiceSummary),
      },
    },
    "/v1/internal/ui/service-topology/{service}": {
      GET: {
        ...servedBy(internalServiceTopology),
        summary: "Lists the upstreams and downstreams of a mesh service, with their intention decisions.",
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
        ...servedBy(internalCatalogOverview),
        summary: "Counts nodes, services and checks by health status.",
        query: { ...datacenter, ...consistency },
        response: CatalogSummary,
      },
    },
  },
);

export const metricsProxyPath = "/v1/internal/ui/metrics-proxy/";

export const uiMetricsApi = keylessArea(
  "UI metrics proxy",
  "The web UI reads chart data from an external metrics server through this proxy.",
  {
    "/v1/internal/ui/metrics-proxy/{path}": {
      GET: {
        summary:
          "Proxies the path and query to the server at `ui_config.metrics_proxy.base_url`. Send the ACL token in a header: `?token=` grants nothing here, and is forwarded unless it equals that token or the agent's default token.",
        permissions: both,
        tenancy: "cluster",
        query: { query: text("Prometheus query. Other parameters are forwarded too.") },
        response: plain("The metrics server's response."),
      },
    },
  },
);

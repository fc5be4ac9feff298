import { clientNode, lease, sidecar } from "../base.ts";
import { Meta, type Sample } from "../sample.ts";

export const catalogReads = [
  "catalog/services",
  "catalog/service/db",
  "catalog/node/host",
  "health/service/db",
  "health/node/host",
  "health/state/any",
  "internal/ui/nodes",
  "internal/ui/services",
  "internal/ui/service-topology/db?kind=",
];
export const agentReads = ["agent/services", "agent/checks", "health/service/web", "internal/ui/services"];

const Tags = ["t#"];
const Config = { free: "v" };
const edit = { AddTags: Tags, RemoveTags: ["r#"], SetMeta: Meta, RemoveMeta: ["r#"] };
const override = { service: "db", reason: "r", filter: 'Service.ID != "x"' };
const overrideReads = ["overrides", "health/service/db"];

const registrations: readonly Sample[] = [
  {
    route: "PUT /v1/catalog/register",
    name: "service",
    body: {
      Node: "host",
      Address: "a",
      TaggedAddresses: { lan: "a" },
      NodeMeta: Meta,
      Service: {
        ID: "i",
        Service: "db",
        Address: "a",
        Tags,
        Meta,
        TaggedAddresses: { lan: { Address: "a" } },
      },
      Checks: [{ CheckID: "c#", Name: "c", Notes: "n", Output: "o", ServiceID: "i", Status: "passing" }],
    },
    reads: catalogReads,
    removal: ["PUT catalog/deregister", { Node: "host" }],
  },
  {
    route: "PUT /v1/catalog/register",
    name: "proxy",
    fixed: { Node: "host", Address: "a" },
    body: {
      Service: {
        Kind: "connect-proxy",
        Service: "db-proxy",
        Port: 1,
        Proxy: {
          DestinationServiceName: "db",
          Config,
          Upstreams: [{ DestinationName: "u#", LocalBindSocketPath: "/u#" }],
          Expose: { Paths: [{ Path: "/p#", ListenerPort: 1, LocalPathPort: 1 }] },
        },
      },
    },
    reads: ["health/connect/db?merge-central-config", ...catalogReads],
    removal: ["PUT catalog/deregister", { Node: "host" }],
  },
  { route: "PUT /v1/catalog/deregister", body: { Node: "host", ServiceID: "db" }, reads: catalogReads },
  {
    route: "PUT /v1/coordinate/update",
    body: { Node: "host", Segment: "s", Coord: { Vec: [0, 0, 0, 0, 0, 0, 0, 0], Error: 1, Height: 0.1 } },
    reads: ["coordinate/nodes", "catalog/nodes?near=host"],
  },
];

const agentWrites: readonly Sample[] = [
  {
    route: "PUT /v1/agent/service/register",
    name: "service",
    body: { ID: "i", Name: "web", Tags, Meta, Port: 1, Checks: [{ Name: "c", TTL: "1h", Notes: "n" }] },
    reads: agentReads,
  },
  {
    route: "PUT /v1/agent/service/register",
    name: "sidecar",
    fixed: { Kind: sidecar.Kind, Name: sidecar.Name, Port: sidecar.Port },
    body: {
      Proxy: {
        DestinationServiceName: "web",
        Config,
        Upstreams: [{ DestinationName: "db#", LocalBindSocketPath: "/u#", Config }],
      },
    },
    reads: ["agent/service/web-proxy", ...agentReads],
  },
  { route: "PUT /v1/agent/service-update/{id}", path: { id: "web" }, body: edit, reads: agentReads },
  {
    route: "PUT /v1/agent/service/maintenance/{id}",
    path: { id: "web" },
    query: { enable: "true", reason: "r" },
    reads: agentReads,
  },
  { route: "PUT /v1/agent/maintenance", query: { enable: "true", reason: "r" }, reads: agentReads },
  {
    route: "PUT /v1/agent/check/register",
    body: { ID: "c", Name: "c", Notes: "n", TTL: "1h", ServiceID: "web" },
    reads: [...agentReads, `health/node/${clientNode}`],
  },
  {
    route: "PUT /v1/agent/check/update/{id}",
    path: { id: "service:web" },
    body: { Status: "warning", Output: "o" },
    reads: agentReads,
  },
  ...(["pass", "warn", "fail"] as const).map((verb): Sample => ({
    route: `PUT /v1/agent/check/${verb}/{id}`,
    path: { id: "service:web" },
    query: { note: "n" },
    reads: agentReads,
  })),
];

const leases: readonly Sample[] = [
  {
    route: "PUT /v1/lease/register",
    body: { ...lease, NodeMeta: Meta, Output: "o", Service: { ID: "i", Name: "db", Tags, Meta } },
    reads: ["leases", ...catalogReads],
    removal: ["PUT lease/revoke/<id>"],
  },
  {
    route: "PUT /v1/lease/renew/{id}",
    path: { id: "<lease>" },
    body: { Status: "warning", Output: "o" },
    reads: ["leases"],
  },
  { route: "PUT /v1/lease/update/{id}", path: { id: "<lease>" }, body: edit, reads: ["leases"] },
];

const overrides: readonly Sample[] = [
  {
    route: "PUT /v1/override/drain",
    query: { ...override, force: "" },
    reads: overrideReads,
    removal: ["DELETE override/drain?service=db"],
  },
  { route: "PUT /v1/override/weight", query: { ...override, weight: "2" }, reads: overrideReads },
  {
    route: "PUT /v1/override/node-drain/{node}",
    path: { node: "host" },
    query: { reason: "r", force: "" },
    reads: overrideReads,
  },
  {
    route: "PUT /v1/override/node-weight/{node}",
    path: { node: "host" },
    query: { reason: "r", weight: "2" },
    reads: overrideReads,
  },
  { route: "PUT /v1/health/floor/{service}", path: { service: "db" }, body: { MinHealthyPercent: 50 } },
];

const query = {
  Name: "q",
  Template: { Type: "name_prefix_match", Regexp: "q" },
  Service: {
    Service: "db",
    Tags: ["!t#"],
    IgnoreCheckIDs: ["c#"],
    NodeMeta: Meta,
    ServiceMeta: Meta,
    Near: "n",
    Failover: { Datacenters: ["d#"] },
  },
  DNS: { TTL: "1s" },
};

const queries: readonly Sample[] = [
  {
    route: "POST /v1/query",
    body: query,
    reads: ["query", "query/q/execute", "query/q/explain"],
    removal: ["DELETE query/<id>"],
  },
  {
    route: "PUT /v1/query/{id}",
    path: { id: "<query>" },
    body: { Name: "stored", Service: { Service: "db", Tags, Failover: { Targets: [{ Peer: "p#" }] } } },
    reads: ["query", "query/<query>/execute"],
  },
];

export const catalogSamples = [...registrations, ...agentWrites, ...leases, ...overrides, ...queries];

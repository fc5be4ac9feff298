/** The mesh without its config entries, peering, and the operator's settings. */
import { Meta, type Sample } from "../sample.ts";

const intention = { SourceName: "s", DestinationName: "legacy", Action: "allow", Description: "d", Meta };
const intentionReads = ["connect/intentions", "connect/intentions/match?by=destination&name=legacy"];

export const clusterSamples: readonly Sample[] = [
  { route: "POST /v1/connect/intentions", body: intention, reads: intentionReads },
  {
    route: "PUT /v1/connect/intentions/{id}",
    path: { id: "<intention>" },
    body: intention,
    reads: intentionReads,
  },
  {
    route: "PUT /v1/connect/intentions/exact",
    query: { source: "s", destination: "web" },
    body: {
      Description: "d",
      Permissions: [{ Action: "allow", HTTP: { PathExact: "/#", Methods: ["GET"] } }],
    },
    reads: intentionReads,
  },
  {
    route: "POST /v1/agent/connect/authorize",
    body: {
      Target: "web",
      ClientCertURI: "spiffe://a.consul/ns/default/dc/dc1/svc/db",
      ClientCertSerial: "1",
    },
  },
  {
    route: "POST /v1/discovery-chain/{service}",
    path: { service: "db" },
    query: { "compile-dc": "dc1" },
    body: { OverrideProtocol: "http", OverrideConnectTimeout: "1s" },
  },
  {
    route: "PUT /v1/internal/service-virtual-ip",
    body: { Service: "web", ManualVIPs: ["192.0.2.1"] },
    reads: ["discovery-chain/web"],
  },
  {
    route: "PUT /v1/connect/ca/configuration",
    fixed: { Provider: "consul" },
    body: { Config: { LeafCertTTL: "72h", IntermediateCertTTL: "8760h", free: "v" } },
    reads: ["connect/ca/configuration", "connect/ca/roots"],
  },
  {
    route: "POST /v1/peering/token",
    // Only the peer would dial these addresses.
    body: { PeerName: "p", Meta, ServerExternalAddresses: ["h#.test:1"] },
    reads: ["peerings"],
    removal: ["DELETE peering/p"],
  },
  {
    route: "PUT /api/multicluster/v2/exportedservices/{name}",
    path: { name: "group" },
    body: { data: { services: ["s#"], consumers: [{ peer: "p#" }] } },
    reads: ["config/exported-services", "exported-services"],
    removal: ["DELETE /api/multicluster/v2/exportedservices/group"],
  },
  {
    route: "PUT /v1/event/fire/{name}",
    path: { name: "e" },
    query: { node: "n", service: "s", tag: "t" },
    body: "p",
  },
  { route: "PUT /v1/agent/token/{kind}", path: { kind: "dns" }, body: { Token: "t" } },
  {
    route: "PUT /v1/operator/autopilot/configuration",
    body: {
      LastContactThreshold: "1s",
      MaxTrailingLogs: 250,
      RedundancyZoneTag: "z",
      UpgradeVersionTag: "v",
    },
    reads: ["operator/autopilot/configuration", "operator/autopilot/state"],
  },
  { route: "PUT /v1/operator/backup", body: { MaxAge: "1h" } },
  { route: "PUT /v1/operator/feature/{name}", path: { name: "localized-dns" }, body: { Enabled: false } },
];

import { expect, test } from "bun:test";
import { FakeServers } from "../../agent/mesh/testing/kit.ts";
import { AgentCache } from "../../agent/cache/cache.ts";
import type { Agent } from "../../agent/agent.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { intentionsOf } from "../../mesh/intentions/of-entry.ts";
import { PeeringTrustBundle } from "../../wire/peering/structs.ts";
import { connectCaRoots } from "../../wire/rpc/connect-ca-methods.ts";
import { intentionMatch } from "../../wire/rpc/intention-methods.ts";
import { trustBundleListByService } from "../../wire/peering/methods.ts";
import { ServiceIntentions } from "../../wire/structs/config/intentions.ts";
import { authorizeRoute } from "./connect-authorize.ts";
import type { HttpContext, RoutedRequest } from "../types.ts";

const servers = new FakeServers();
servers.handle(connectCaRoots, () => ({ TrustDomain: "here.consul" }));
servers.handle(trustBundleListByService, () => ({
  Bundles: [PeeringTrustBundle.make({ PeerName: "east", TrustDomain: "east.consul" })],
}));
const Sources = [
  { Name: "web", Peer: "east", Action: "allow" },
  { Name: "web", Action: "deny" },
];
const entry = ServiceIntentions.fromJson({ Name: "db", Sources } as never, "");
servers.handle(intentionMatch, () => ({ Matches: [intentionsOf(entry)] }));
const agent = {
  settings: { datacenter: "dc1" },
  cache: new AgentCache({
    rpc: servers,
    clock: new ManualClock(),
    random: () => 0,
    metrics: noMetrics,
    rate: { burst: 2, rate: undefined },
  }),
} as unknown as Agent;

test.each([
  { trustDomain: "here.consul", expected: false },
  { trustDomain: "EAST.consul", expected: true },
  { trustDomain: "unknown.consul", expected: false },
])("a client from $trustDomain is authorized: $expected", async ({ trustDomain, expected }) => {
  const query = { Target: "db", ClientCertURI: `spiffe://${trustDomain}/ns/default/dc/dc1/svc/web` };
  const request = {
    path: "/v1/agent/connect/authorize",
    header: () => undefined,
    query: new URLSearchParams(),
    body: () => Promise.resolve(new TextEncoder().encode(JSON.stringify(query))),
    signal: new AbortController().signal,
  } as unknown as RoutedRequest;
  const { body } = await authorizeRoute(agent)(request, {} as HttpContext);
  expect(JSON.parse(body as string)).toMatchObject({ Authorized: expected });
});

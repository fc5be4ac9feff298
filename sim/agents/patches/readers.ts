/** Applications that follow the lists. */
import { managementSecret } from "../../cluster/host-config.ts";
import { Violation } from "../../raft/violation.ts";
import type { Context } from "../applications/context.ts";
import { dig } from "../dns.ts";
import { pick } from "../scenario.ts";
import { secrets } from "./data.ts";

const filter = (text: string): string => `filter=${encodeURIComponent(text)}`;
const byColor = (field: string): string[] => ["blue", "green"].map((tag) => filter(`${tag} in ${field}`));
const byNode = "node-meta=color:blue";

export type Route = readonly [path: string, ...selectors: string[]];

/** A path for each method that declares a list, and its selectors. */
export const routes: Readonly<Record<string, Route>> = {
  "Health.ServiceNodes": ["health/service/web?", "passing", "tag=blue", byNode, ...byColor("Service.Tags")],
  "Health.ServiceChecks": ["health/checks/web?", byNode, ...byColor("ServiceTags")],
  "Health.NodeChecks": ["health/node/hub?", ...byColor("ServiceTags")],
  "Health.ChecksInState": ["health/state/passing?", byNode, ...byColor("ServiceTags")],
  "Catalog.ListNodes": ["catalog/nodes?", byNode, filter("Meta.color == blue"), "near=row-0"],
  "Catalog.ListServices": ["catalog/services?", ...byColor("ServiceTags")],
  "Catalog.ServiceNodes": ["catalog/service/web?", "tag=blue", byNode, ...byColor("ServiceTags")],
  "Catalog.NodeServices": ["catalog/node/hub?", ...byColor("Tags")],
  "Catalog.NodeServiceList": ["catalog/node-services/hub?", ...byColor("Tags")],
  "Internal.NodeDump": ["internal/ui/nodes?", filter("Meta.color == blue")],
  "Internal.ServiceDump": ["internal/ui/services?", ...byColor("Service.Tags")],
  "KVS.List": ["kv/row?recurse"],
  "KVS.ListKeys": ["kv/row?keys"],
  "Session.List": ["session/list?"],
  "Coordinate.ListNodes": ["coordinate/nodes?"],
};

/** Starts several readers for each route, so that they share bases. Only the first client agent caches. */
export function startReaders(context: Context, followed: readonly Route[]): void {
  const { cluster } = context;
  const { rng, hosts, client } = cluster;
  for (const [group, [path, ...selectors]] of followed.entries()) {
    const common = pick(rng, hosts);
    for (let at = 0; at < 4; at += 1) {
      const host = pick(rng, [common, common, client, pick(rng, hosts)]);
      const mode = pick(rng, ["", "stale", "consistent", host === client ? "cached" : ""]);
      const line = `GET /v1/${path}&dc=dc1&${mode}&${pick(rng, ["", "", ...selectors])}`;
      const headers = { "x-consul-token": pick(rng, [managementSecret, "", ...secrets]) };
      const blocks = rng.chance(3, 4);
      let index = 0;
      context.repeat(`reader ${group}.${at}`, pick(rng, [400, 1_200]), async (own) => {
        const signal = own.chance(1, 10) ? cluster.timeout(own.below(50)) : undefined;
        const reply = await context.send(host, blocks ? `${line}&wait=3s&index=${index}` : line, {
          headers,
          signal,
        });
        if (reply.status === 400) throw new Violation(`${line} is refused: ${reply.text}`);
        ({ index } = reply);
      });
    }
  }
  context.repeat("a resolver", 1_500, (own) =>
    dig(
      cluster,
      pick(own, [client, pick(own, hosts)]),
      `SRV ${pick(own, ["", "blue."])}web.service.dc1.consul`,
    ),
  );
}

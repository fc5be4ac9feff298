/** Shows where requests to a service go, according to its compiled discovery chain. */
import * as wireDiscoveryChain from "../../../wire/structs/discovery-chain.ts";
import { callIndexed } from "../../../client/http/api.ts";
import { toChain, type ChainTarget } from "../../../client/mesh/rows.ts";
import { stepsOf, type Step } from "../../../client/mesh/routing.ts";
import { pickOf } from "../../../client/json/derive.ts";
import { clientFlags, connect, tenancyFlags } from "../../client-flags.ts";
import { renderTable, type Inline } from "../../output/columns.ts";
import { CommandFailure, defineCommand, orFail } from "../../command.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";

const toChainResponse = pickOf(wireDiscoveryChain.DiscoveryChainHttpResponse, { Chain: toChain });

/** Formats a target, such as `web (v2) in dc2`. */
function formatTarget({ Service, ServiceSubset, Datacenter, Peer }: ChainTarget, here: string): string {
  const subset = ServiceSubset === "" ? "" : ` (${ServiceSubset})`;
  const cluster = Peer === "" ? "" : ` of ${Peer}`;
  return Service + subset + cluster + (Datacenter === here || Datacenter === "" ? "" : ` in ${Datacenter}`);
}

/** The destinations of the requests that one route matches. */
interface Route {
  readonly Requests: string;
  readonly Splits: readonly {
    readonly Weight: number;
    readonly Target: string;
    readonly Failover: readonly string[];
  }[];
}

function routesOf(step: Step | undefined, requests: string, here: string): readonly Route[] {
  if (step === undefined) return [];
  if (step.kind === "router") {
    return step.ways.flatMap(({ requests: some, to }) =>
      routesOf(to, some === "" ? "all others" : some, here),
    );
  }
  const ends =
    step.kind === "splitter"
      ? step.ways.map(({ weight, to }) => ({ weight, to }))
      : [{ weight: 100, to: step }];
  const Splits = ends.map(({ weight = 100, to }) => {
    const [Target = "", ...Failover] = (to?.targets ?? []).map((target) => formatTarget(target, here));
    return { Weight: weight, Target, Failover };
  });
  return [{ Requests: requests, Splits }];
}

/** Renders one row per split. Only a route's first row names the matched requests. */
function render(routes: readonly Route[], inline: Inline): string {
  const rows = routes.flatMap(({ Requests, Splits }) =>
    Splits.map(({ Weight, Target, Failover }, at) => [
      at === 0 ? Requests : "",
      `${Weight}%`,
      Target,
      Failover.join(", then "),
    ]),
  );
  return renderTable([["Requests", "Weight", "Target", "Failover"], ...rows], inline)
    .split("\n")
    .map((line) => line.trimEnd())
    .join("\n");
}

export const troubleshootRouteCommand = defineCommand({
  usage: "troubleshoot route [options] SERVICE",
  writes: "nothing",
  about: `Shows where requests to a service are routed: the matches, the weights and the failover targets.

    $ {program} troubleshoot route web

The output combines all routers, splitters and resolvers of the discovery chain.`,
  flags: { ...clientFlags, ...tenancyFlags, format: formatFlag },
  run: async (context) => {
    const isJson = isJsonWanted(context.flags);
    const [service, ...others] = context.args;
    if (service === undefined || service === "" || others.length > 0) {
      throw new CommandFailure("One service must be specified", { helpTo: "stderr" });
    }
    const client = await connect(context);
    const { value } = await orFail(
      callIndexed(client, "GET /v1/discovery-chain/{service}", { service, to: toChainResponse }),
      (reason) => `Error reading the routes: ${reason}`,
    );
    const routes = routesOf(stepsOf(value.Chain), "all", value.Chain.Datacenter);
    if (isJson) printJson(context, routes);
    else context.out(render(routes, context.inline));
    return 0;
  },
});

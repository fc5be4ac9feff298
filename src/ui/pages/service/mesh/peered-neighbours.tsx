/** Upstreams and downstreams in peer clusters, which the agent's topology endpoint omits. */
import type { JSX } from "preact";
import * as wireProxy from "../../../../wire/definitions/proxy.ts";
import * as wireCatalog from "../../../../wire/structs/catalog.ts";
import type { IntentionRow } from "../../../../client/mesh/rows.ts";
import { listOf, text as textOf, type Read } from "../../../../client/json/reader.ts";
import { read } from "../../../../client/http/indexed-read.ts";
import { apiRoute } from "../../../../client/http/route.ts";
import { pickOf } from "../../../../client/json/derive.ts";
import type { Source } from "../../../data/live.ts";
import { intentions } from "../../../data/sources/mesh.ts";
import { matchesName, endpointsOf, intentionId, actionOf } from "../../../model/mesh/intentions.ts";
import { ActionBadge } from "../../../parts/action-badge.tsx";
import { useLive } from "../../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import { unambiguousName } from "../../../model/mesh/relative-names.ts";
import { text } from "./topology-text.ts";

const toUpstream = pickOf(wireProxy.Upstream, { DestinationName: textOf, DestinationPeer: textOf });
type Upstream = Read<typeof toUpstream>;
const toSidecars = listOf(
  pickOf(wireCatalog.CheckServiceNode, { Service: { Proxy: { Upstreams: listOf(toUpstream) } } }),
);

/** Lists the peered upstreams of a service's sidecars. */
function upstreamsOf(service: string): Source<readonly Upstream[]> {
  return {
    key: `upstreams beyond:${service}`,
    topics: ["services"],
    read: async (agent, options) => {
      const reading = await read(agent, apiRoute("GET /v1/health/connect/{service}", { service }), {
        ...options,
        to: toSidecars,
      });
      const all = reading.value.flatMap((sidecar) => sidecar.Service.Proxy.Upstreams);
      const named = all.map((one) => [`${one.DestinationPeer} ${one.DestinationName}`, one] as const);
      const value = [...new Map(named).values()].filter(({ DestinationPeer }) => DestinationPeer !== "");
      return { ...reading, value };
    },
  };
}

/** Returns the topology cards for peered downstreams and upstreams. */
export function usePeeredNeighbours(service: string): Readonly<Record<"callers" | "called", JSX.Element[]>> {
  const upstreams = useLive(upstreamsOf(service)).value.value ?? [];
  const rows = useLive(intentions).value.value ?? [];
  const own = unambiguousName(useUi().router.namespace, "", service);
  const isAbout = ({ SourcePeer, DestinationName }: IntentionRow): boolean =>
    SourcePeer !== "" && matchesName(DestinationName, own);
  return {
    callers: rows.filter(isAbout).map((row) => <Caller key={intentionId(endpointsOf(row))} row={row} />),
    called: upstreams.map((one) => (
      <Called key={`${one.DestinationPeer} ${one.DestinationName}`} upstream={one} />
    )),
  };
}

function Caller({ row }: { readonly row: IntentionRow }): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const outcome = actionOf(row);
  return (
    <li>
      <article class={`neighbour${outcome === "deny" ? " is-denied" : ""}`}>
        <div class="neighbour-name">
          {row.SourceName}
          <span class="tag after">{row.SourcePeer}</span>
        </div>
        <div class="neighbour-action">
          <a href={router.href({ page: "intention", id: intentionId(endpointsOf(row)) })}>
            <ActionBadge outcome={outcome} />
          </a>
        </div>
        <span class="quiet">{words.intended}</span>
      </article>
    </li>
  );
}

function Called({
  upstream: { DestinationName: service, DestinationPeer: peer },
}: {
  readonly upstream: Upstream;
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  return (
    <li>
      <article class="neighbour">
        <div class="neighbour-name">
          <a href={router.href({ page: "service", service }, { peer })}>{service}</a>
          <span class="tag after">{peer}</span>
        </div>
        <span class="quiet">{words.managedByPeer}</span>
      </article>
    </li>
  );
}

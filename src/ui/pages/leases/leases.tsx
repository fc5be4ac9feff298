/** Leases with their TTL and last renewal, the failing ones first. */
import type { JSX } from "preact";
import type { ListedLease } from "../../../client/leases/lease-list.ts";
import { apiHref } from "../../../client/http/route.ts";
import { leasesOf } from "../../data/sources/leases.ts";
import { curlCommand } from "../../model/commands.ts";
import { Age } from "../../parts/age.tsx";
import { EmptyHint } from "../../parts/empty-hint.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useTarget } from "../../parts/hooks/use-target.ts";
import { useSearch } from "../../parts/search-field.tsx";
import { StatusBadge } from "../../parts/status-badge.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import { text } from "./text.ts";
import { ListingTable } from "../../parts/listing.tsx";

const example = { Node: "worker-1", TTL: "30s", Service: { Name: "web", Port: 8080 } };

export function Leases(): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const search = useSearch<ListedLease>({});

  return (
    <ListingTable
      label={words.leases}
      live={useLive(leasesOf(search.typed.trim()))}
      search={search}
      hint={words.leaseHint}
      idOf={({ ID }) => ID}
      hrefOf={({ ServiceName, Node, ServiceID }) =>
        router.href({ page: "instance", service: ServiceName, node: Node, id: ServiceID })
      }
      empty={
        <EmptyHint
          text={words.noLeases}
          command={curlCommand(useTarget(), apiHref("PUT /v1/lease/register"), {
            method: "PUT",
            json: example,
          })}
        />
      }
      columns={[
        {
          name: "instance",
          title: words.instance,
          width: "minmax(100px, 3fr)",
          cell: ({ ServiceID }) => ServiceID,
        },
        { name: "node", title: words.node, width: "minmax(80px, 3fr)", cell: ({ Node }) => Node },
        {
          name: "status",
          title: words.status,
          width: "minmax(80px, 2fr)",
          cell: ({ Status }) => (
            <StatusBadge state={Status === "passing" || Status === "warning" ? Status : "critical"} />
          ),
        },
        { name: "ttl", title: words.ttl, width: "1fr", cell: ({ TTL }) => TTL },
        {
          name: "renewed",
          title: words.renewed,
          width: "minmax(80px, 2fr)",
          cell: ({ LastRenewal }) => (LastRenewal === undefined ? words.unknown : <Age at={LastRenewal} />),
          compare: (one, other) => (one.LastRenewal ?? 0) - (other.LastRenewal ?? 0),
        },
      ]}
    />
  );
}

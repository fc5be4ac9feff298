/** Server table and failure tolerance. */
import type { JSX } from "preact";
import type { ClusterState } from "../../../client/operator/servers.ts";
import type { Live } from "../../data/live.ts";
import { serverRows, type ServerRow } from "../../model/servers.ts";
import { DataTable, type Column } from "../../parts/data-table.tsx";
import { Loaded } from "../../parts/loaded.tsx";
import { StatusBadge } from "../../parts/status-badge.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import type { Language } from "../../text/language.ts";
import { text } from "./text.ts";

export function ServerList({ live }: { readonly live: Live<ClusterState> }): JSX.Element {
  const words = useText(text);
  return (
    <section class="servers">
      <h2>{words.servers}</h2>
      {/* Few tokens have this permission, so its absence is no error. */}
      {live.freshness.value.problem?.kind === "denied" ? (
        <p class="quiet">{words.serversDenied}</p>
      ) : (
        <Loaded live={live}>{(cluster) => <Servers cluster={cluster} />}</Loaded>
      )}
    </section>
  );
}

function Servers({ cluster }: { readonly cluster: ClusterState }): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const rows = serverRows(cluster);
  return (
    <>
      <DataTable
        label={words.servers}
        rows={rows}
        columns={columnsOf(words).filter(
          ({ name }) => name !== "zone" || rows.some(({ zone }) => zone !== ""),
        )}
        idOf={({ name }) => name}
        hrefOf={({ name }) => router.href({ page: "node", node: name })}
        empty=""
      />
      <p class="quiet">{toleranceText(cluster, words)}</p>
    </>
  );
}

function toleranceText({ FailureTolerance, Voters }: ClusterState, words: (typeof text)[Language]): string {
  if (Voters.length === 1) return words.single;
  return FailureTolerance > 0 ? words.tolerance(FailureTolerance) : words.noTolerance;
}

function columnsOf(words: (typeof text)[Language]): readonly Column<ServerRow>[] {
  return [
    { name: "name", title: words.name, width: "minmax(96px, 2fr)", cell: ({ name }) => name },
    {
      name: "state",
      title: words.state,
      width: "minmax(84px, 1fr)",
      cell: ({ health }) => <StatusBadge state={health} />,
    },
    { name: "role", title: words.role, width: "minmax(64px, 1fr)", cell: ({ role }) => words[role] },
    { name: "zone", title: words.zone, width: "minmax(64px, 1fr)", cell: ({ zone }) => zone },
    {
      name: "contact",
      title: words.contact,
      width: "minmax(84px, 1fr)",
      cell: ({ lastContactMs }) => (lastContactMs === undefined ? "" : renderContact(lastContactMs)),
    },
    {
      name: "log",
      title: words.log,
      width: "minmax(92px, 1.4fr)",
      cell: ({ behindCount }) => (behindCount === 0 ? words.upToDate : words.behind(behindCount)),
    },
    { name: "version", title: words.version, width: "minmax(56px, 1fr)", cell: ({ version }) => version },
  ];
}

function renderContact(ms: number): string {
  return ms < 1_000 ? `${Math.round(ms)} ms` : `${(ms / 1_000).toFixed(1)} s`;
}

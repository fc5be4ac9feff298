/** The servers on the overview: a tile with the failure tolerance, and a table. */
import type { JSX } from "preact";
import { servers } from "../../data/sources/cluster.ts";
import { healthOfCluster, type ClusterView } from "../../model/cluster/servers.ts";
import { useCluster } from "../../parts/hooks/use-cluster.ts";
import { useLive } from "../../parts/hooks/use-live.ts";
import { Icon } from "../../parts/icon.tsx";
import { Loaded } from "../../parts/loaded.tsx";
import { StatusBadge } from "../../parts/status-badge.tsx";
import { useIsDisconnected, useText, useUi } from "../../parts/ui.ts";
import { messages } from "../../text/language.ts";
import { ServerTable } from "../cluster/server-table.tsx";

const text = messages({
  en: {
    servers: "Servers",
    denied: "The status of the servers requires the permission operator:read.",
    tolerance: (count: number) => `Failure tolerance: ${count}`,
    lost: (count: number) => `${count} unreachable`,
    unknown: "state unknown",
    details: "Backups, certificates and diagnosis",
  },
  zh: {
    servers: "服务器",
    denied: "查看服务器状态需要 operator:read 权限。",
    tolerance: (count: number) => `容错数：${count}`,
    lost: (count: number) => `${count} 台不可达`,
    unknown: "状态未知",
    details: "备份、证书和诊断",
  },
});

/** Renders nothing while loading, or without `operator:read`. */
export function ServerTile(): JSX.Element | null {
  const words = useText(text);
  const { router } = useUi();
  const view = useCluster();
  const { problem } = useLive(servers).freshness.value;
  const isUnknown = problem !== undefined && problem.kind !== "denied" && problem.kind !== "absent";
  const isDisconnected = useIsDisconnected();
  if (view === undefined && !isUnknown) return null;

  return (
    <li class="card tile">
      <a class="tile-total" href={router.href({ page: "cluster" })}>
        <span>
          <Icon name="cluster" /> {words.servers}
        </span>{" "}
        <strong>{view?.rows.length ?? "?"}</strong>
      </a>
      {view === undefined || isUnknown || isDisconnected ? (
        <p>
          <StatusBadge state="unknown" label={words.unknown} />
        </p>
      ) : (
        <ServerStates view={view} />
      )}
    </li>
  );
}

function ServerStates({ view }: { readonly view: ClusterView }): JSX.Element {
  const words = useText(text);
  const { rows, lost, failureTolerance, voterCount } = view;
  return (
    <>
      <p>
        {lost.length === 0 ? null : <StatusBadge state="critical" label={words.lost(lost.length)} />}
        <StatusBadge
          state={voterCount === 1 && lost.length === 0 ? "unknown" : healthOfCluster(view)}
          label={words.tolerance(failureTolerance)}
        />
      </p>
      <div class="tile-bar" aria-hidden="true">
        {rows.map(({ name, health }) => (
          <i
            key={name}
            class={`is-${health === "unreachable" ? "critical" : health}`}
            style={{ flexGrow: 1 }}
          />
        ))}
      </div>
    </>
  );
}

export function ServerList(): JSX.Element | null {
  const words = useText(text);
  const { router, hiddenSections } = useUi();
  const live = useLive(servers);
  const view = useCluster();
  if (hiddenSections.value.includes("cluster")) return null;
  return (
    <section class="servers">
      <h2>{words.servers}</h2>
      {/* Few tokens have this permission, so its absence is no error. */}
      {live.freshness.value.problem?.kind === "denied" ? (
        <p class="quiet">{words.denied}</p>
      ) : (
        <Loaded live={live}>{() => view && <ServerTable rows={view.rows} isBrief />}</Loaded>
      )}
      <p>
        <a href={router.href({ page: "cluster" })}>{words.details}</a>
      </p>
    </section>
  );
}

/** Cluster page: servers, quorum, diagnosis, backups, certificates and security. It works without a leader. */
import type { JSX } from "preact";
import type { Live } from "../../data/live.ts";
import { diagnosis, serverMembers, servers } from "../../data/sources/cluster.ts";
import type { Route } from "../../model/address.ts";
import type { Diagnosis } from "../../model/cluster/diagnosis.ts";
import { healthOfCluster, viewOfDiagnosis, type ClusterView } from "../../model/cluster/servers.ts";
import { useCluster, useIsLocalDatacenter } from "../../parts/hooks/use-cluster.ts";
import { useLive } from "../../parts/hooks/use-live.ts";
import { lazy } from "../../parts/lazy.ts";
import { Loaded } from "../../parts/loaded.tsx";
import { usePageStyle } from "../../parts/page-style.ts";
import { PageTitle } from "../../parts/page-title.tsx";
import { StatusBadge } from "../../parts/status-badge.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import style from "../../style/cluster.css" with { type: "text" };
import { Findings, Stat } from "./cards.tsx";
import { ServerTable } from "./server-table.tsx";
import { text } from "./text.ts";

const Leaderless = lazy(async () => (await import("./leaderless.tsx")).Leaderless);
const BackupCard = lazy(async () => (await import("./backup.tsx")).BackupCard);
const Mirrors = lazy(async () => (await import("../mirrors/mirrors.tsx")).Mirrors);
const Security = lazy(async () => (await import("./safeguards.tsx")).Security);
const Certificates = lazy(async () => (await import("./safeguards.tsx")).Certificates);

export function Page({ route }: { readonly route: Route }): JSX.Element {
  usePageStyle(style);
  return route.page === "backups" ? <Backups /> : <Cluster />;
}

function Backups(): JSX.Element {
  const words = useText(text);
  return (
    <div class="cluster is-current">
      <PageTitle title={words.backups} />
      <div class="stats">
        <BackupCard />
      </div>
      <section>
        <p>
          {words.schedule} <code>proconsul snapshot agent</code>
        </p>
        <p>
          {words.restore} <code>proconsul snapshot restore FILE</code>
        </p>
      </section>
    </div>
  );
}

function Cluster(): JSX.Element {
  const words = useText(text);
  const { live } = useUi();
  const isLocal = useIsLocalDatacenter();
  const { view, findings, source } = useView();
  const isLeaderless = live.connection.value.isStale;
  const health = view && healthOfCluster(view);

  return (
    <div class="cluster is-current">
      <PageTitle title={words.cluster}>
        {view === undefined || health === undefined ? null : (
          <StatusBadge state={health} label={words.summary(view)} />
        )}
      </PageTitle>
      <div class="stats">
        {view === undefined ? null : <QuorumCards view={view} />}
        <BackupCard />
      </div>
      {isLeaderless && isLocal && view?.isUnknown !== true ? <Leaderless unresponsive={view?.lost} /> : null}
      <section>
        <h2>{words.servers}</h2>
        <Loaded live={source}>{() => view && <ServerTable rows={view.rows} />}</Loaded>
        {view === undefined ? null : (
          <p class="quiet">
            {words.oneAtATime} <code>proconsul operator may-stop -wait=5m -hold=1m</code>
          </p>
        )}
      </section>
      {findings === undefined ? null : (
        <section>
          <h2>{words.diagnosis}</h2>
          <Findings
            none={words.noFindings}
            findings={findings.map(({ Severity, Fact, Remedy }) => ({
              health: Severity === "critical" || Severity === "warning" ? Severity : "unknown",
              label: Severity === "info" ? words.info : Severity === "critical" ? words.critical : undefined,
              fact: Fact,
              remedy: Remedy,
            }))}
          />
        </section>
      )}
      <Mirrors />
      {isLocal ? (
        <div class="cluster-rest">
          <Security />
          <Certificates />
        </div>
      ) : (
        <p class="quiet">{words.remote}</p>
      )}
    </div>
  );
}

/** Prefers the diagnosis, and falls back to autopilot for Consul, another datacenter or without `agent:read`. */
function useView(): {
  readonly view: ClusterView | undefined;
  readonly findings: Diagnosis["Findings"] | undefined;
  readonly source: Live<unknown>;
} {
  const survey = useLive(diagnosis);
  const autopilot = useLive(servers);
  const fallback = useCluster();
  const members = useLive(serverMembers).value.value ?? [];
  const problem = survey.freshness.value.problem?.kind;
  if (!useIsLocalDatacenter() || problem === "absent" || problem === "denied" || problem === "missing") {
    return { view: fallback, findings: undefined, source: autopilot };
  }
  const found = survey.value.value;
  return {
    view: found && viewOfDiagnosis(found, members, autopilot.value.value),
    findings: found?.Findings,
    source: survey,
  };
}

function QuorumCards({ view }: { readonly view: ClusterView }): JSX.Element {
  const words = useText(text);
  const { rows, lost, voterCount, failureTolerance, hasLeader } = view;
  const leader = rows.find(({ role }) => role === "leader")?.name;
  const without = hasLeader ? (voterCount === 1 ? words.single : words.noTolerance) : words.noQuorum;

  if (view.isUnknown) {
    return (
      <Stat title={words.leader} value={words.unknown} health="critical">
        {words.noResponse}
      </Stat>
    );
  }

  return (
    <>
      <Stat title={words.leader} value={leader ?? words.none} health={hasLeader ? "passing" : "critical"}>
        {hasLeader ? words.acceptsWrites : words.noWrites}
      </Stat>
      <Stat
        title={words.reachable}
        value={`${rows.length - lost.length} / ${rows.length}`}
        health={lost.length === 0 ? "passing" : "critical"}
      >
        {lost.length === 0 ? words.voters(voterCount) : words.missing(lost.join(", "))}
      </Stat>
      <Stat
        title={words.tolerance}
        value={String(failureTolerance)}
        health={failureTolerance > 0 ? "passing" : hasLeader && lost.length === 0 ? "warning" : "critical"}
      >
        {failureTolerance > 0 ? words.mayFail(failureTolerance) : without}
      </Stat>
    </>
  );
}

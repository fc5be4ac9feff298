/**
 * Selects the servers that should vote, given read replicas, redundancy zones and versions. Pure.
 *
 * Availability outranks placement: a standby of any zone or version votes rather than leave too few voters. Source: the
 * public documentation of Consul's autopilot; `docs/operate/sizing.md` lists the cases that it leaves open.
 */
import {
  tolerantVotersMin,
  type AutopilotSettings,
  type ClusterView,
  type KnownServer,
  type ServerView,
} from "./autopilot-core.ts";

/** A server in the Raft configuration, classified for voter selection. */
export interface Candidate extends ServerView {
  /** Empty if zones are off, if its node lacks the tag, and for a read replica. */
  readonly zone: string;
  /** Value of `upgrade_version_tag` in its node metadata; empty if absent. */
  readonly upgradeVersion: string;
  /** True if no server has a higher `upgradeVersion`. */
  readonly isTarget: boolean;
  readonly isVoter: boolean;
  /** A voter that is not lost, or a stable non-voter. Never a read replica. */
  readonly isEligible: boolean;
}

/** `none`: one version, or migration is off. `waiting`: too few new servers. `ready`: the new version takes over. */
export type Migration = "none" | "waiting" | "ready";

export interface VoterSelection {
  /** Sorted by ID. */
  readonly candidates: readonly Candidate[];
  readonly migration: Migration;
  /** The servers that should vote; all are eligible. */
  readonly voters: ReadonlySet<Candidate>;
  /** The regular voter of each zone that has an eligible server. */
  readonly zoneVoters: ReadonlySet<Candidate>;
  /** Number of voters to maintain. Exceeds `voters.size` while standbys are lacking. */
  readonly wantedCount: number;
}

/** Selects the voters. Without replicas, zones and versions, these are all eligible servers. */
export function selectVoters(view: ClusterView): VoterSelection {
  const { settings } = view;
  const candidates = classify(view);
  const eligible = candidates.filter(({ isEligible }) => isEligible);
  const members = [...candidates, ...view.removed].filter(({ isReadReplica }) => !isReadReplica);
  // A single server is replaced by a single server.
  const readyMin = Math.max(settings.minQuorum, members.length === 2 ? 1 : tolerantVotersMin);
  const migration = migrationOf(candidates, settings, readyMin);
  const ranked = eligible.toSorted(preference(candidates, migration));
  const zoneVoters = new Set(byZone(ranked).flatMap(([, servers]) => servers.slice(0, 1)));
  const unzoned = ranked.filter(({ zone }) => zone === "").filter(votesUnzoned(eligible, migration));
  const zoneCount = new Set(members.map((one) => zoneOf(one, settings)).filter((zone) => zone !== "")).size;
  const placedCount = zoneCount + unzoned.length;
  // An even count means that a rolling replacement removed a voter, whose successor must not wait for the others.
  const gapCount = migration === "waiting" && zoneCount === 0 && placedCount % 2 === 0 ? 1 : 0;
  const countMin = migration === "ready" ? readyMin : Math.max(settings.minQuorum, tolerantVotersMin);
  const wantedCount = Math.max(placedCount + gapCount, countMin);
  const voters = withExtraVoters([...zoneVoters, ...unzoned], ranked, wantedCount);
  return { candidates, migration, voters, zoneVoters, wantedCount };
}

/** Groups the servers that have a zone, keeping their order. */
export function byZone(
  servers: readonly Candidate[],
): (readonly [zone: string, servers: readonly Candidate[]])[] {
  const zones = new Set(servers.map(({ zone }) => zone).filter((zone) => zone !== ""));
  return [...zones].map((zone) => [zone, servers.filter((one) => one.zone === zone)]);
}

function classify(view: ClusterView): Candidate[] {
  const { settings, builtMs: nowMs } = view;
  const { serverStabilizationTimeMs: stableMs, upgradeVersionTag } = settings;
  const servers = [...view.servers.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
  const versions = servers.map((server) => metaValue(server, upgradeVersionTag));
  const isYoung = nowMs - view.observedSinceMs <= stableMs;
  const third = findThirdVoter(view, servers);

  return servers.map((server) => {
    const upgradeVersion = metaValue(server, upgradeVersionTag);
    const isVoter = server.state !== "non-voter";
    const isSettled = nowMs - server.stableSinceMs >= stableMs;
    // A young view has no history, so every healthy server counts as stable.
    const isStable =
      server === third || (server.healthy && (isSettled || (isYoung && !awaitsMeta(server, settings))));
    // Followers are briefly unhealthy after each election.
    const isLost = server.nodeStatus !== "alive" || (!server.healthy && isSettled);

    return {
      ...server,
      zone: zoneOf(server, settings),
      upgradeVersion,
      isTarget: versions.every((other) => compareVersions(upgradeVersion, other) >= 0),
      isVoter,
      isEligible: !server.isReadReplica && (server.state === "leader" || (isVoter ? !isLost : isStable)),
    };
  });
}

/**
 * Returns the server that need not wait to become the third voter: the one that has been healthy for longest. The
 * quorum stays at two, so even an unstable third voter only adds failure tolerance.
 */
function findThirdVoter(
  { voters, settings }: ClusterView,
  servers: readonly ServerView[],
): ServerView | undefined {
  if (voters.length !== tolerantVotersMin - 1) return undefined;
  return servers
    .filter(
      (one) => one.state === "non-voter" && one.healthy && !one.isReadReplica && !awaitsMeta(one, settings),
    )
    .toSorted((a, b) => a.stableSinceMs - b.stableSinceMs)[0];
}

/** Node metadata reaches the catalog some seconds after the server joins. */
function awaitsMeta(
  server: KnownServer,
  { redundancyZoneTag, upgradeVersionTag }: AutopilotSettings,
): boolean {
  return [redundancyZoneTag, upgradeVersionTag].some((tag) => tag !== "" && metaValue(server, tag) === "");
}

function metaValue({ meta }: KnownServer, key: string): string {
  return key !== "" && meta !== null && Object.hasOwn(meta, key) ? (meta[key] ?? "") : "";
}

function zoneOf(server: KnownServer, { redundancyZoneTag }: AutopilotSettings): string {
  return server.isReadReplica ? "" : metaValue(server, redundancyZoneTag);
}

/** Parses `X`, `X.Y` or `X.Y.Z`, ignoring a leading `v` and a suffix after `-` or `+`. */
export function parseUpgradeVersion(text: string): readonly number[] | undefined {
  const parts = /^v?(\d+)(?:\.(\d+))?(?:\.(\d+))?(?:[-+].*)?$/u.exec(text);
  return parts?.slice(1).map((part: string | undefined) => Number(part ?? 0));
}

/** An invalid version is lower than every valid one. */
function compareVersions(one: string, other: string): number {
  const a = parseUpgradeVersion(one) ?? [-1];
  const b = parseUpgradeVersion(other) ?? [-1];
  return a.map((part, at) => part - (b[at] ?? 0)).find((difference) => difference !== 0) ?? 0;
}

function migrationOf(
  candidates: readonly Candidate[],
  { disableUpgradeMigration }: AutopilotSettings,
  readyMin: number,
): Migration {
  const servers = candidates.filter(({ isReadReplica }) => !isReadReplica);
  const targets = servers.filter(({ isTarget }) => isTarget);
  if (disableUpgradeMigration || targets.length === 0 || targets.length === servers.length) return "none";
  // As leader, such a server would promote the old servers again.
  if (targets.some(({ keepsRoles }) => !keepsRoles)) return "none";
  const fresh = targets.filter(({ isEligible }) => isEligible);
  const old = servers.filter(({ isTarget, isEligible }) => !isTarget && isEligible);
  const coversZones = old.every(({ zone }) => zone === "" || fresh.some((one) => one.zone === zone));
  const neededCount = Math.max(readyMin, old.filter(({ isVoter }) => isVoter).length);
  return coversZones && fresh.length >= neededCount ? "ready" : "waiting";
}

/** Orders servers from the best voter to the worst. Current voters come first, so that roles rarely change. */
function preference(
  candidates: readonly Candidate[],
  migration: Migration,
): (a: Candidate, b: Candidate) => number {
  const leader = candidates.find(({ state }) => state === "leader");
  const criteria = (server: Candidate): readonly boolean[] => [
    migration === "ready" && server.isTarget,
    server.isVoter,
    server === leader,
    server.healthy,
    migration === "waiting" && server.isTarget === leader?.isTarget,
  ];
  return (a, b) => {
    const others = criteria(b);
    const differences = criteria(a).map((criterion, at) => Number(others[at]) - Number(criterion));
    return differences.find((difference) => difference !== 0) ?? a.stableSinceMs - b.stableSinceMs;
  };
}

/** Returns the predicate for eligible servers without a zone. */
function votesUnzoned(eligible: readonly Candidate[], migration: Migration): (server: Candidate) => boolean {
  if (migration === "none") return () => true;
  if (migration === "ready") return ({ isTarget }) => isTarget;
  const hasBegun = eligible.some(({ isTarget, isVoter }) => isTarget && isVoter);
  return ({ isVoter, isTarget }) => isVoter || (!isTarget && !hasBegun);
}

/** Adds the best remaining servers up to `count`. Among equal non-voters, prefers the zone with the fewest voters. */
function withExtraVoters(
  regular: readonly Candidate[],
  ranked: readonly Candidate[],
  count: number,
): ReadonlySet<Candidate> {
  const voters = new Set(regular);
  const load = ({ zone }: Candidate): number => [...voters].filter((one) => one.zone === zone).length;
  while (voters.size < count) {
    const spare = ranked.filter((one) => !voters.has(one));
    const [best] = spare;
    if (best === undefined) break;
    const peers = spare.filter(({ isVoter, isTarget }) => !isVoter && isTarget === best.isTarget);
    voters.add(best.isVoter ? best : (peers.toSorted((a, b) => load(a) - load(b))[0] ?? best));
  }
  return voters;
}

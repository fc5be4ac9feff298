/**
 * A gossip pool member: runs the SWIM and serf cores on injected sockets, clocks and files.
 *
 *     Net ── PacketIntake ──┐                         ┌── SwimCarrier ──▶ Net
 *     Net ── InboundStreams ┼──▶ Cores (Swim, Serf) ──┤
 *     Clock, callers ───────┘                         └── SerfCarrier ──▶ listeners, files, keys
 *
 * It runs from `start` until `shutdown`. Call `leave` first for a graceful departure.
 */
import { isServer } from "../../wire/gossip/agent-tags.ts";
import { must } from "../../lib/assert.ts";
import { renderMultiError } from "../../lib/go/multi-error.ts";
import type { KeyringResult } from "../../ports/keyring-pool.ts";
import type { Member, MemberEvent, MemberPool } from "../../ports/members.ts";
import type { NetAddress } from "../../lib/net.ts";
import type { Coordinate } from "../core/coordinates/coordinate.ts";
import type { ReceivedUserEvent, KeyringRequest, QueryRequest } from "../core/serf/effects.ts";
import { SerfSnapshot } from "../core/serf/snapshot.ts";
import { assembleGossip, type GossipDeps } from "./assemble.ts";
import { gossipAddressOf } from "./former-pool.ts";
import { previewPool, type PoolPreview } from "./pool-preview.ts";
import { GossipError } from "./gossip-error.ts";
import type { GossipNodeOptions, GossipNodeDeps } from "./gossip-options.ts";
import type { IncomingQuery, QueryResult } from "./serf-effect-runner.ts";
import { joinRemedy } from "../../domain/joining/remedies.ts";
import type { NameClaim } from "../core/serf/name-vote.ts";

const stopped = "the node was shut down";

export class GossipNode implements MemberPool {
  readonly #deps: GossipNodeDeps;
  readonly #running: GossipDeps;
  readonly #snapshot: SerfSnapshot;
  readonly #streamTimeoutMs: number;
  /** True if this node had peers before it started, and has not left them. */
  readonly hasStayed: boolean;
  #formerPeers: readonly string[] = [];
  #listed: { readonly members: readonly Member[]; readonly servers: readonly Member[] } | undefined;
  /** Serializes joins, because `ignoreOld` applies to all joins in progress. */
  #joining: Promise<unknown> = Promise.resolve();
  #joinProblems: readonly string[] = [];
  #leaving: Promise<void> | undefined;
  #stopping: Promise<void> | undefined;

  private constructor(
    deps: GossipNodeDeps,
    running: GossipDeps,
    { options, snapshot }: { readonly options: GossipNodeOptions; readonly snapshot: SerfSnapshot },
  ) {
    this.#snapshot = snapshot;
    this.#streamTimeoutMs = options.swim.streamTimeoutMs;
    this.hasStayed = snapshot.hasStayed(options.name);
    this.#deps = deps;
    this.#running = running;
  }

  /**
   * Binds the sockets, starts a single-node pool and rejoins the snapshot's members in the background. Rejects with
   * `GossipError` if the address cannot be bound, or `FileError` if the snapshot cannot be read.
   */
  static async start(options: GossipNodeOptions, deps: GossipNodeDeps): Promise<GossipNode> {
    const text = (await deps.snapshotFile?.read()) ?? "";
    const snapshot = new SerfSnapshot({ text, rejoinAfterLeave: options.rejoinAfterLeave });
    const previous = snapshot.previousNodes(deps.rng.fork("rejoin"), options.name);
    const running = await assembleGossip(options, deps, {
      snapshot: deps.snapshotFile === undefined ? undefined : snapshot,
      stop: () => void node.shutdown(),
    });
    const node = new GossipNode(deps, running, { options, snapshot });
    node.#formerPeers = previous;
    if (options.defersRejoin !== true) void node.rejoin();
    return node;
  }

  /** Bound address, with the actual port. */
  get address(): NetAddress {
    return this.#running.sockets.address;
  }

  get isEncrypted(): boolean {
    return this.#running.keys.keyring !== undefined;
  }

  /** Primary encryption key; `undefined` without encryption. */
  get primaryKey(): Uint8Array | undefined {
    return this.#running.keys.keyring?.primary;
  }

  hasKey(key: Uint8Array): boolean {
    return this.#running.keys.keyring?.has(key) === true;
  }

  /** One error for each address that failed in the latest join. */
  get joinProblems(): readonly string[] {
    return this.#joinProblems;
  }

  /** Members from before the start, as `name/host:port`, in random order. */
  get formerPeers(): readonly string[] {
    return this.#formerPeers;
  }

  /** Removes absent former peers from the snapshot, so that it describes one pool. For `ignores`, see `FormerPool`. */
  forgetFormerPeers({ ignores }: { readonly ignores: boolean }): void {
    const addresses = new Set(this.members().map(gossipAddressOf));
    this.#running.cores.serf(() => {
      this.#snapshot.retain(new Set(this.members().map(({ name }) => name)));
      for (const peer of ignores ? this.#formerPeers : []) {
        if (!addresses.has(peer.slice(peer.lastIndexOf("/") + 1))) this.#snapshot.ignore(peer);
      }
    });
    this.#formerPeers = [];
  }

  acceptFormerPool(): void {
    this.#snapshot.acceptAll();
  }

  /** See `previewPool`. */
  preview(address: string, report: (preview: PoolPreview) => void): Promise<void> {
    const deps = { net: this.#deps.net, client: this.#running.client, portDefault: this.address.port };
    return previewPool({ ...deps, timeoutMs: this.#streamTimeoutMs }, address, report);
  }

  /** Returns the live members according to each peer that responds. Works after the shutdown too. Never rejects. */
  async readMemberLists(
    peers: readonly Member[],
    timeoutMs: number,
  ): Promise<readonly (readonly Member[])[]> {
    const deps = { net: this.#deps.net, client: this.#running.client.fork(), portDefault: 0, timeoutMs };
    const lists: (readonly Member[])[] = [];
    const collect = (preview: PoolPreview): void => {
      if ("alive" in preview) lists.push(preview.alive);
    };
    await Promise.all(peers.map((peer) => previewPool(deps, gossipAddressOf(peer), collect)));
    return lists;
  }

  get isShutDown(): boolean {
    return this.#stopping !== undefined;
  }

  get nameConflict(): NameClaim | undefined {
    return this.#running.serf.nameConflict;
  }

  members(): readonly Member[] {
    return this.#running.serf.members();
  }

  servers(): readonly Member[] {
    const members = this.members();
    if (this.#listed?.members !== members) this.#listed = { members, servers: members.filter(isServer) };
    return this.#listed.servers;
  }

  localMember(): Member {
    return must(this.#running.serf.localMember(), "a started node is a member of its own pool");
  }

  onMember(listener: (event: MemberEvent) => void): Disposable {
    return this.#running.carrier.memberListeners.add(listener);
  }

  /** Subscribes to deduplicated user events, including this node's own. */
  onUserEvent(listener: (event: ReceivedUserEvent) => void): Disposable {
    return this.#running.carrier.eventListeners.add(listener);
  }

  /** Subscribes to queries whose filters match this node. */
  onQuery(listener: (query: IncomingQuery) => void): Disposable {
    return this.#running.carrier.queryListeners.add(listener);
  }

  /** Subscribes to the start of each vote on this node's name, by any claimant. */
  onNameVote(listener: (remainingMs: number) => void): Disposable {
    return this.#running.carrier.nameVoteListeners.add(listener);
  }

  /** Subscribes to the shutdown that follows a lost name conflict vote. */
  onShutdown(listener: () => void): Disposable {
    return this.#running.carrier.shutdownListeners.add(listener);
  }

  /**
   * Joins through each `[node/]host[:port]`, trying every resolved address. Returns the number of successful joins.
   * Rejects with Consul's message in a `GossipError` if all fail. `ignoreOld` suppresses user events from before the
   * join. `failures` holds the errors of further addresses, which failed in a preview.
   */
  async join(
    addresses: readonly string[],
    ignoreOld: boolean,
    failures: readonly string[] = [],
  ): Promise<number> {
    const { cores, joiner } = this.#running;
    const before = this.#joining;
    const work = async (): Promise<number> => {
      const problem = cores.serf((serf) => serf.beginJoin(ignoreOld));
      if (problem !== undefined) throw new GossipError(problem);

      const { joinedCount, problems: latest } = await joiner.joinAll(addresses);
      const problems = [...failures, ...latest];
      cores.serf((serf) => serf.endJoin(ignoreOld, joinedCount));
      this.#joinProblems = problems;

      if (joinedCount === 0 && problems.length > 0) throw new GossipError(renderMultiError(problems));
      if (problems.length > 0 && this.members().length === 1) {
        const error = problems.join("; ");
        this.#deps.serfLog.warn("serf: This agent has joined only itself", {
          error,
          suggested_action: joinRemedy(error),
        });
      }
      return joinedCount;
    };

    const joining = before.then(work);
    // The next join waits for this one regardless of its result. The caller handles the failure.
    this.#joining = joining.catch(() => undefined);
    return joining;
  }

  /** Pings a member by name, over TCP and through each relay. Resolves to true at the first ack. Never rejects. */
  ping(
    member: Member,
    options: { readonly relays: readonly Member[]; readonly timeoutMs: number },
  ): Promise<boolean> {
    const { cores, pings } = this.#running;
    const addressOf = ({ address, port }: Member): NetAddress => ({ host: address, port });
    const relays = options.relays.map((relay) => ({ address: addressOf(relay), node: relay.name }));
    const request = { to: addressOf(member), node: member.name, relays, timeoutMs: options.timeoutMs };
    return pings.open((pingId) => cores.input({ kind: "ping", pingId, ...request }));
  }

  /** Leaves gracefully and waits for the leave to propagate. Idempotent. The node stays up until `shutdown`. */
  leave(): Promise<void> {
    this.#leaving ??= this.#running.carrier.leave();
    return this.#leaving;
  }

  /** Marks a failed member as left. `prune` also erases it. Rejects with `GossipError`. */
  forceLeave(name: string, prune: boolean): Promise<void> {
    return this.#running.carrier.forceLeave(name, prune);
  }

  /**
   * Replaces this node's tags, effective immediately, and resolves when the broadcast finishes. Rejects with
   * `GossipError` if the tags are too long or the broadcast times out; in the latter case they may still propagate.
   */
  setTags(tags: Readonly<Record<string, string>>): Promise<void> {
    return this.#running.carrier.setTags(tags);
  }

  /** Broadcasts a user event to every member, including this node. Throws `GossipError` if it is too large. */
  userEvent(name: string, payload: Uint8Array): void {
    const problem = this.#running.cores.serf((serf) => serf.userEvent(name, payload));
    if (problem !== undefined) throw new GossipError(problem);
  }

  /** Runs a query and resolves with all responses at its deadline. Rejects with `GossipError`. */
  query(request: Omit<QueryRequest, "queryId">): Promise<QueryResult> {
    return this.#running.carrier.query(request);
  }

  /** Runs a key operation on every node. Rejects with `GossipError` if the query cannot start. */
  keyring(request: Omit<KeyringRequest, "requestId">): Promise<KeyringResult> {
    return this.#running.carrier.keyring(request);
  }

  /** This node's network coordinate. */
  coordinate(): Coordinate | undefined {
    return this.#running.serf.coordinate();
  }

  /** Returns the latest coordinate received from a member. */
  coordinateOf(name: string): Coordinate | undefined {
    return this.#running.serf.measurements?.of(name);
  }

  /** Returns the median round trip of the last three probes of a member. */
  roundTripMs(name: string): number | undefined {
    return this.#running.serf.measurements?.roundTripMs(name);
  }

  /** Returns the statistics shown in the agent's stats. */
  stats(): Readonly<Record<string, string>> {
    const { serf, swim } = this.#running;
    const figures = serf.stats();
    return {
      coordinate_resets: String(figures.coordinateResets),
      encrypted: String(this.isEncrypted),
      event_queue: String(figures.eventQueue),
      event_time: String(figures.eventTime),
      failed: String(figures.failed),
      health_score: String(swim.status().healthScore),
      intent_queue: String(figures.intentQueue),
      left: String(figures.left),
      member_time: String(figures.memberTime),
      members: String(figures.members),
      query_queue: String(figures.queryQueue),
      query_time: String(figures.queryTime),
    };
  }

  /** Shuts down without notifying peers. Resolves once files are flushed. Idempotent. */
  shutdown(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  async #stop(): Promise<void> {
    const { cores, serf, sockets, inbound, client, joiner, pings, carrier } = this.#running;
    serf.shutdown();
    cores.stop();
    joiner.close(stopped);
    pings.close(false);
    inbound.close();
    client.close();
    carrier.close(stopped);
    await sockets.close();
    await this.#deps.snapshotFile?.close();
  }

  /** Tries the previously known nodes in order until one join succeeds. */
  async rejoin(): Promise<void> {
    this.acceptFormerPool();
    const previous = this.#formerPeers;
    if (previous.length === 0) return;
    const { serfLog } = this.#deps;
    for (const address of previous) {
      const shown = address.replace("/", ": ");
      serfLog.info(`serf: Attempting re-join to previously known node: ${shown}`);
      const { joinedCount } = await this.#running.joiner.joinAll([address]);
      if (joinedCount > 0) {
        serfLog.info(`serf: Re-joined to previously known node: ${shown}`);
        return;
      }
      if (this.#stopping !== undefined) return;
    }
    serfLog.warn("serf: Failed to re-join any previously known node");
  }
}

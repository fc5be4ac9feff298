/**
 * Runs one seed: an agent under overlapping calls, reloads, crashes, disk errors, lagging servers and late updates.
 *
 * The last acknowledged call must win: in memory at each answer, in the catalog at its own answer, and after each
 * restart. In the end the faults stop, and memory, catalog and disk must agree. See docs/internals/registry.md.
 */
import type { AgentReload } from "../../../src/agent/settings.ts";
import { gossipCheckId } from "../../../src/domain/well-known-names.ts";
import { must } from "../../../src/lib/assert.ts";
import type { Rng } from "../../../src/lib/rng.ts";
import { checks, getNode, servicesOfNode } from "../../../src/state/catalog/tables.ts";
import { Violation } from "../../raft/violation.ts";
import { SimCluster } from "../cluster.ts";
import { http } from "../http.ts";
import { pick, verdictOf, type Counts, type RunOptions, type Verdict } from "../scenario.ts";
import { agentOf, prepareClient, slowToken, startClient } from "./client.ts";
import { absent, History, settle, type Values, type Write } from "./history.ts";
import { FaultyLink } from "./link.ts";
import { drawPlan, lateMsMax, losesSyncs, type Plan } from "./plan.ts";
import {
  drawCall,
  drawReload,
  reapedId,
  removalOf,
  serviceIds,
  sharedId,
  ttlId,
  ttlStatus,
  valuesOf,
} from "./workload.ts";

/** Long enough for in-flight calls and one disk retry. */
const drainMs = 7_000;
/** Long enough for the reaper and its disk writes. */
const reapMs = 1_000;
/** Long enough for the retry of a failed sync. */
const syncRetryMs = 32_000;

export function runRegistrySeed(seed: number, { log }: RunOptions = {}): Verdict {
  return verdictOf(seed, new World(new SimCluster({ seed, log })));
}

class World {
  readonly #cluster: SimCluster;
  readonly #history = new History({ [ttlStatus]: "critical" });
  readonly #counts = { acknowledged: 0, hungUp: 0, reloads: 0, restarts: 0 };
  readonly #rng: Rng;
  readonly #plan: Plan;
  readonly #link: FaultyLink;
  /** The service of each deregistration event that was fired. */
  readonly #firedIds: string[] = [];
  /** The services of the events that this process has handled. */
  #handledIds: string[] = [];
  #config: AgentReload = { services: [], checks: [] };
  /** True once the first sync of this process has ended. */
  #hasSynced = false;
  #callCount = 0;
  #openCount = 0;

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
    this.#rng = cluster.rng;
    this.#plan = drawPlan(cluster.rng.fork("plan"));
    this.#link = new FaultyLink(cluster, this.#plan);
    const { adjust, wrapCore } = prepareClient(cluster, this.#plan, this.#link);
    cluster.client.setup = {
      wrapCore,
      adjust: (config) => ({
        ...adjust(config),
        services: this.#config.services,
        nodeMeta: this.#config.nodeMeta ?? {},
      }),
      onLog: ({ message, fields }) => {
        if (message.includes("critical for too long")) this.#onReaped(String(fields["service"]));
        if (message === "deregistering in response to an event") this.#onEvent(String(fields["service"]));
      },
    };
  }

  counts(): Counts {
    const { staleReadCount: staleReads, lateCount: lateUpdates } = this.#link;
    return { ...this.#counts, diskErrors: this.#cluster.client.files.errorCount, staleReads, lateUpdates };
  }

  run(): void {
    const rng = this.#rng;
    const plan = this.#plan;
    for (const server of this.#cluster.servers) server.start();
    this.#cluster.pass(100);
    this.#boot();
    for (let step = 0; step < plan.callCount; step += 1) {
      const kind = rng.below(40);
      this.#cluster.spawn(() =>
        kind < 4 ? this.#reload() : kind < 5 ? this.#stickyDeregister() : this.#call(),
      );
      this.#cluster.pass(rng.below(plan.pauseMsMax));
      if (rng.chance(plan.restartPercent, 100)) this.#restart({ isGraceful: rng.chance(1, 4) });
    }
    this.#cluster.client.files.errorPercent = 0;
    this.#link.isHealthy = true;
    this.#passUntil(drainMs, () => this.#openCount === 0);
    if (this.#openCount > 0) throw new Violation(`${this.#openCount} calls are never answered`);
    this.#cluster.pass(plan.diskErrorPercent > 0 ? drainMs : Math.max(reapMs, lateMsMax));
    const isSynced = (): boolean => differenceOf(this.#catalog(), this.#memory()) === undefined;
    this.#passUntil(losesSyncs(plan) ? syncRetryMs : drainMs, isSynced);
    const memory = this.#memory();
    assertSame("in the catalog in the end", this.#catalog(), memory);
    const hasShared = this.#config.services.some(({ Name }) => Name === sharedId);
    this.#restart({ isGraceful: false });
    // The configuration takes precedence at startup.
    const configured = hasShared ? { [`service ${sharedId}`]: this.#config.nodeMeta?.["version"] ?? "" } : {};
    assertSame("after the last restart", this.#memory(), { ...memory, ...configured });
  }

  #passUntil(maxMs: number, isDone: () => boolean): void {
    for (let waitedMs = 0; !isDone() && waitedMs < maxMs; waitedMs += 50) this.#cluster.pass(50);
  }

  #boot(): void {
    this.#openCount = 0;
    this.#handledIds = [];
    const configured = this.#config.services.map(
      ({ Name, Tags }) => [`service ${Name}`, Tags?.[0] ?? ""] as const,
    );
    this.#history.begin("the start", Object.fromEntries(configured));
    startClient(this.#cluster);
    const agent = agentOf(this.#cluster);
    this.#hasSynced = false;
    this.#cluster.spawn(async () => {
      await agent.synced();
      this.#hasSynced ||= agent === this.#cluster.client.agent?.agent;
    });
  }

  #restart({ isGraceful }: { readonly isGraceful: boolean }): void {
    this.#cluster.log(isGraceful ? "shutdown" : "crash");
    this.#counts.restarts += 1;
    const { client } = this.#cluster;
    if (isGraceful)
      this.#cluster.run(() => must(client.agent, "the agent runs").stop(), "the shutdown", drainMs);
    client.crash(false);
    this.#cluster.pass(this.#plan.networkMsMax);
    this.#boot();
    const memory = this.#memory();
    // A status does not outlive its check.
    if (memory[ttlStatus] === undefined)
      settle(this.#history.begin("the start", { [ttlStatus]: "critical" }), "acknowledged");
    this.#verify("after a restart", memory);
    for (const id of serviceIds) {
      if (memory[`service ${id}`] !== undefined && memory[`check service:${id}`] === undefined) {
        throw new Violation(`after a restart: service ${id} has lost its check`);
      }
    }
  }

  async #call(): Promise<void> {
    const rng = this.#rng;
    const call = drawCall(rng, this.#plan);
    const token = pick(rng, ["", "", slowToken]);
    const label = this.#label(`${call.path} ${JSON.stringify(call.writes)} ${token}`);
    const meanwhile = this.#history.begin(label, call.meanwhile ?? {});
    const writes = this.#history.begin(label, call.writes);
    const ifFound = this.#history.begin(label, call.ifFound ?? {});
    this.#history.begin(label, call.mayWrite ?? {});
    // A TTL update does not wait for the sync that follows a start or a registration.
    const isAhead = !this.#hasSynced || this.#history.isOpen(`check ${ttlId}`);
    const isInCatalog = !losesSyncs(this.#plan) && !(isAhead && ttlStatus in call.writes);
    const hangUp = new AbortController();
    if (rng.chance(1, 10)) this.#cluster.scheduler.after(rng.below(20), undefined, () => hangUp.abort());
    const sending = { body: call.body, headers: { "x-consul-token": token }, signal: hangUp.signal };
    const reply = http(this.#cluster.client, `PUT /v1/agent/${call.path}`, sending);
    const status = await this.#awaitResponse(
      label,
      reply.then((one) => one.status),
    );
    if (hangUp.signal.aborted) this.#counts.hungUp += 1;
    if (hangUp.signal.aborted || status === undefined || (status === 500 && this.#plan.diskErrorPercent > 0))
      return;
    if (status !== 200 && status !== 404) throw new Violation(`${label} is answered with ${status}`);
    this.#counts.acknowledged += 1;
    settle(meanwhile, "refused");
    settle(ifFound, status === 200 ? "acknowledged" : "refused");
    settle(writes, status === 200 || call.isRemoval === true ? "acknowledged" : "refused");
    this.#verify(`in memory after ${label}`, this.#memory());
    if (status === 200 && isInCatalog) this.#verifyCatalog(label, [...writes, ...ifFound]);
  }

  async #reload(): Promise<void> {
    const { config, ...effects } = drawReload(this.#rng);
    const label = this.#label(`reload ${JSON.stringify(effects.writes)}`);
    const writes = this.#history.begin(label, effects.writes);
    this.#history.begin(label, effects.mayWrite ?? {});
    this.#config = config;
    this.#counts.reloads += 1;
    const reloading = this.#cluster.client.reload().then(
      () => 200,
      () => 500,
    );
    const status = await this.#awaitResponse(label, reloading);
    if (status === 500 && this.#plan.diskErrorPercent === 0) throw new Violation(`${label} fails`);
    if (status !== 200) return;
    settle(writes, "acknowledged");
    this.#verify(`in memory after ${label}`, this.#memory());
  }

  async #stickyDeregister(): Promise<void> {
    const id = pick(this.#rng, serviceIds);
    this.#firedIds.push(id);
    const gone = { Node: this.#cluster.client.name, ServiceID: id, CheckID: "" };
    await agentOf(this.#cluster)
      .requestDeregister(gone, { datacenter: "dc1", token: "" })
      .catch((error: unknown) => this.#cluster.log(`the event fails: ${String(error)}`));
  }

  #onReaped(id: string): void {
    if (id === reapedId) this.#mayBeRemoved("the reaper", id);
    else this.#cluster.fail(new Violation(`the reaper removes ${id}, which has no such timeout`));
  }

  /** Each fired event allows one removal per process: without a gossip snapshot, a restart may repeat it. */
  #onEvent(id: string): void {
    const countIn = (ids: readonly string[]): number => ids.filter((one) => one === id).length;
    if (countIn(this.#handledIds) >= countIn(this.#firedIds))
      this.#cluster.fail(new Violation(`an event removes ${id} more often than requested`));
    else {
      this.#handledIds.push(id);
      this.#mayBeRemoved("an event", id);
    }
  }

  #mayBeRemoved(by: string, id: string): void {
    const { writes, ifFound, mayWrite } = removalOf(id);
    this.#history.begin(this.#label(`${by} removes ${id}`), { ...writes, ...ifFound, ...mayWrite });
  }

  /** Numbers a call and logs it. */
  #label(text: string): string {
    this.#callCount += 1;
    this.#cluster.log(`call ${this.#callCount}: ${text}`);
    return `call ${this.#callCount}`;
  }

  /** Resolves with `undefined` if the process began to stop meanwhile, which closes its connections. */
  async #awaitResponse(label: string, response: Promise<number>): Promise<number | undefined> {
    const { restarts } = this.#counts;
    this.#openCount += 1;
    const status = await response;
    if (restarts !== this.#counts.restarts) return undefined;
    this.#openCount -= 1;
    this.#cluster.log(`${label}: ${status}`);
    return status;
  }

  #verify(where: string, seen: Values): void {
    this.#history.judge(
      where,
      seen,
      this.#history.entities().filter((entity) => isVerifiable(entity, seen)),
    );
  }

  /** Checks only entities that no later call has written, since the sync may skip a superseded value. */
  #verifyCatalog(label: string, writes: readonly Write[]): void {
    const seen = this.#catalog();
    const entities = writes.filter((write) => this.#history.isLast(write)).map(({ entity }) => entity);
    this.#history.judge(
      `in the catalog after ${label}`,
      seen,
      entities.filter((entity) => isVerifiable(entity, seen)),
    );
  }

  #memory(): Values {
    const { state, nodeMeta } = agentOf(this.#cluster);
    return valuesOf(state.allServices(), state.allChecks(), nodeMeta);
  }

  #catalog(): Values {
    const { leader, client } = this.#cluster;
    const store = must(leader.store, "the leader runs");
    const own = [...checks.all(store)].filter(
      ({ Node, CheckID }) => Node === client.name && CheckID !== gossipCheckId,
    );
    return valuesOf(servicesOfNode(store, client.name), own, getNode(store, client.name)?.Meta);
  }
}

/** A TTL status is checked only if its check exists. */
function isVerifiable(entity: string, seen: Values): boolean {
  return entity !== ttlStatus || seen[ttlStatus] !== undefined;
}

/** Returns an entity whose values differ. */
export function differenceOf(seen: Values, wanted: Values): string | undefined {
  return Object.keys({ ...seen, ...wanted }).find((entity) => seen[entity] !== wanted[entity]);
}

function assertSame(where: string, seen: Values, wanted: Values): void {
  const entity = differenceOf(seen, wanted);
  if (entity === undefined) return;
  throw new Violation(
    `${where}: ${entity} is ${seen[entity] ?? absent}, but ${wanted[entity] ?? absent} in memory`,
  );
}

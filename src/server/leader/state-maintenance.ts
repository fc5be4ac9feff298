/**
 * The leader's state maintenance: expires keys and their history, reaps tombstones, enables and releases virtual IPs,
 * binds routes to API gateways, turns the health history on, reports the minimum healthy shares, and runs mirrors.
 */
import { registerCommand } from "../../fsm/catalog/catalog-commands.ts";
import { propose } from "../../fsm/propose.ts";
import type { Log } from "../../lib/log.ts";
import { tombstoneAddedTopic, tombstonesIndex } from "../../state/kv/tombstones.ts";
import { hasLegacyRules } from "../../state/cluster/legacy-rules.ts";
import { WatchSet } from "../../state/store/watch.ts";
import { RegisterRequest } from "../../wire/structs/catalog.ts";
import type { RootContext } from "../context.ts";
import { perNamespace, type Routine } from "../namespaces/per-namespace.ts";
import { namespaceRemoval } from "../namespaces/removal.ts";
import { clockSteps, type Survey } from "./clock-steps.ts";
import { FloorMonitor } from "../catalog/floor-monitor.ts";
import { gatewayBinding } from "../mesh/gateway-binding.ts";
import { healthRecording } from "../catalog/health-recording.ts";
import { intentionMigration, migrateLegacyIntentions } from "../mesh/config/intention-format.ts";
import { KvExpiry, removeExpired } from "../kv/kv-expiry.ts";
import { historyListing } from "../kv/history-listing.ts";
import { kvHistoryTrim } from "../kv/kv-history-trim.ts";
import type { TombstoneGc } from "./tombstone-gc.ts";
import { VirtualIpFlags } from "../mesh/virtual-ip-flags.ts";
import { virtualIpRelease } from "../mesh/virtual-ip-release.ts";
import type { LeaderRoutine } from "./leader-routine.ts";
import { nodes } from "../../state/catalog/tables.ts";
import { contenderTimeouts } from "../locks/timeouts.ts";
import { historyShrinking } from "../namespaces/history-shrinking.ts";
import { mirrorRoutine } from "../mirrors/routine.ts";
import { itemDelays } from "../queues/delays.ts";
import { overrideExpiry } from "../overrides/expiry.ts";
import { joiningRoutines } from "../joining/reaper.ts";
import { clusterIdAssignment } from "./cluster-id.ts";

export interface StateMaintenanceDeps {
  readonly context: RootContext;
  readonly gc: TombstoneGc;
  readonly log: Log;
  readonly survey: Survey;
}

/** Switches the FSM from legacy to current rules with a no-op registration. */
async function endLegacyRules({ store, consensus }: RootContext): Promise<void> {
  const [node] = nodes.scan(store).values();
  if (node === undefined || !hasLegacyRules(store)) return;
  const request = RegisterRequest.make({ ...node, NodeMeta: node.Meta, SkipNodeUpdate: true });
  await propose(consensus, registerCommand, request);
}

export class StateMaintenance {
  readonly #deps: StateMaintenanceDeps;
  readonly #scoped: Routine;
  readonly #flags: VirtualIpFlags;
  readonly #binding: LeaderRoutine;
  readonly #migration: LeaderRoutine;
  readonly #release: LeaderRoutine;
  readonly #removal: LeaderRoutine;
  readonly #joining: readonly Routine[];
  readonly #steps: LeaderRoutine;
  readonly #clusterId: LeaderRoutine;
  readonly #recording: LeaderRoutine;

  constructor(deps: StateMaintenanceDeps) {
    this.#deps = deps;
    const { context, log } = deps;
    this.#scoped = perNamespace(context, (bound) => namespaceRoutines({ ...deps, context: bound }));
    this.#flags = new VirtualIpFlags(context, log);
    this.#binding = gatewayBinding(context, log);
    this.#migration = intentionMigration(context, log);
    this.#release = virtualIpRelease(context, log);
    this.#removal = namespaceRemoval(context, log);
    this.#joining = joiningRoutines(deps.context, deps.log);
    this.#steps = clockSteps(context, deps);
    this.#clusterId = clusterIdAssignment(context, deps);
    this.#recording = healthRecording(context, log);
  }

  /** Starts once this server is leader and has applied all earlier entries. Rejects if a Raft proposal fails. */
  async start(): Promise<void> {
    this.stop();
    this.#scoped.start();
    this.#release.start();
    this.#removal.start();
    this.#steps.start();
    this.#clusterId.start();
    for (const routine of this.#joining) routine.start();
    this.#recording.start();
    const { context, log } = this.#deps;
    await endLegacyRules(context);
    if (context.authority !== undefined) {
      this.#binding.start();
      if (!(await migrateLegacyIntentions(context, log))) this.#migration.start();
    }
    await this.#flags.start();
  }

  /** Safe to call without `start`. */
  stop(): void {
    this.#scoped.stop();
    this.#binding.stop();
    this.#migration.stop();
    this.#flags.stop();
    this.#release.stop();
    this.#removal.stop();
    this.#steps.stop();
    this.#clusterId.stop();
    for (const routine of this.#joining) routine.stop();
    this.#recording.stop();
    this.#deps.gc.stop();
  }
}

/** Creates the routines that each namespace has. */
function namespaceRoutines(deps: StateMaintenanceDeps): readonly Routine[] {
  const { context, log } = deps;
  return [
    new KvExpiry({ ...context, log, remove: (entry) => removeExpired(context, entry) }),
    tombstoneHints(deps),
    contenderTimeouts(context, log),
    itemDelays(context, log),
    overrideExpiry(context, log),
    kvHistoryTrim(context, log),
    historyListing(context, log),
    historyShrinking(context, log),
    new FloorMonitor(context, log),
    mirrorRoutine(context, log),
  ];
}

/** Reports new tombstones from any command to the GC. Those of earlier leaders get a full TTL again. */
function tombstoneHints({ context: { store }, gc }: StateMaintenanceDeps): Routine {
  let watching: Disposable | undefined;
  const start = (): void => {
    gc.hint(store.maxIndex(tombstonesIndex));
    const set = new WatchSet();
    store.recording(set).dependOn(tombstoneAddedTopic);
    watching = store.watches.watch(set, start);
  };
  return { start, stop: () => watching?.[Symbol.dispose]() };
}

/**
 * The leader's state maintenance: expires keys and their history, reaps tombstones, enables and releases virtual IPs,
 * binds routes to API gateways, turns the health history on, and reports the minimum healthy shares.
 */
import { registerCommand } from "../../fsm/catalog-commands.ts";
import { propose } from "../../fsm/propose.ts";
import type { Log } from "../../lib/log.ts";
import { tombstoneAddedTopic } from "../../state/kv/tombstones.ts";
import { hasLegacyRules } from "../../state/cluster/legacy-rules.ts";
import { WatchSet } from "../../state/store/watch.ts";
import { RegisterRequest } from "../../wire/structs/catalog.ts";
import type { RootContext } from "../context.ts";
import { FloorMonitor } from "./floor-monitor.ts";
import { gatewayBinding } from "./mesh/gateway-binding.ts";
import { healthRecording } from "./health-recording.ts";
import { migrateLegacyIntentions } from "./mesh/intention-format.ts";
import { KvExpiry, removeExpired } from "./kv-expiry.ts";
import { kvHistoryTrim } from "./kv-history-trim.ts";
import type { TombstoneGc } from "./tombstone-gc.ts";
import { VirtualIpFlags } from "./mesh/virtual-ip-flags.ts";
import { virtualIpRelease } from "./mesh/virtual-ip-release.ts";
import type { LeaderRoutine } from "./leader-routine.ts";
import { nodes } from "../../state/catalog/tables.ts";

export interface StateMaintenanceDeps {
  readonly context: RootContext;
  readonly gc: TombstoneGc;
  readonly log: Log;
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
  readonly #expiry: KvExpiry;
  readonly #flags: VirtualIpFlags;
  readonly #binding: LeaderRoutine;
  readonly #release: LeaderRoutine;
  readonly #trim: LeaderRoutine;
  readonly #recording: LeaderRoutine;
  readonly #floors: FloorMonitor;
  #watching: Disposable | undefined;

  constructor(deps: StateMaintenanceDeps) {
    this.#deps = deps;
    const { context, log } = deps;
    const { clock, store } = context;
    this.#expiry = new KvExpiry({ clock, store, log, remove: (entry) => removeExpired(context, entry) });
    this.#flags = new VirtualIpFlags(context, log);
    this.#binding = gatewayBinding(context, log);
    this.#release = virtualIpRelease(context, log);
    this.#trim = kvHistoryTrim(context, log);
    this.#recording = healthRecording(context, log);
    this.#floors = new FloorMonitor(context, log);
  }

  /** Starts once this server is leader and has applied all earlier entries. Rejects if a Raft proposal fails. */
  async start(): Promise<void> {
    this.stop();
    this.#expiry.start();
    this.#followTombstones();
    this.#release.start();
    this.#trim.start();
    this.#recording.start();
    this.#floors.start();
    const { context, log } = this.#deps;
    await endLegacyRules(context);
    if (context.authority !== undefined) {
      this.#binding.start();
      await migrateLegacyIntentions(context, log);
    }
    await this.#flags.start();
  }

  /** Safe to call without `start`. */
  stop(): void {
    this.#watching?.[Symbol.dispose]();
    this.#watching = undefined;
    this.#expiry.stop();
    this.#binding.stop();
    this.#flags.stop();
    this.#release.stop();
    this.#trim.stop();
    this.#recording.stop();
    this.#floors.stop();
    this.#deps.gc.stop();
  }

  /** Reports new tombstones from any command to the GC. Those of earlier leaders get a full TTL again. */
  #followTombstones(): void {
    const { context, gc } = this.#deps;
    gc.hint(context.store.maxIndex("tombstones"));
    const set = new WatchSet();
    set.topic(tombstoneAddedTopic);
    this.#watching = context.store.watches.watch(set, () => this.#followTombstones());
  }
}

/**
 * Replicates config entries from the primary datacenter. Runs on the leader of a secondary: each round runs a blocking
 * query and writes the differences. Source: Consul's config_replication.go.
 */
import { anyNamespace, namespaceOf } from "../../../domain/namespaces.ts";
import { readConfigEntries } from "../../../state/mesh/config-entries.ts";
import { messageOf } from "../../../lib/errors.ts";
import type { Log } from "../../../lib/log.ts";
import { namespaceProblem } from "../../../state/namespaces/table.ts";
import { configEntryListAll } from "../../../wire/rpc/config-entry-methods.ts";
import type { Rpc } from "../../../wire/rpc/method.ts";
import { configKinds, nameOfEntry, rowOfKind, type ConfigEntry } from "../../../wire/structs/config/entry.ts";
import { ConfigEntryListAllRequest } from "../../../wire/structs/config/requests.ts";
import type { RootContext } from "../../context.ts";
import { RoundGauges, runReplicationLoop, type Round } from "../../leader/replication-loop.ts";
import {
  byKey,
  directSteps,
  entryKey,
  planDetours,
  takeAll,
  type Entries,
  type TakeStep,
} from "./entry-plan.ts";
import { LeaderRoutine } from "../../leader/leader-routine.ts";
import { proposeConfigEntry } from "../../../fsm/mesh/config-commands.ts";
import { changeStamp } from "../../change-stamp.ts";
import { quoteGo } from "../../../lib/go/quote.ts";
import { qualifiedNameOf } from "../../../wire/structs/config/references.ts";
import { isSameEntry } from "../../../wire/structs/config/rules/entry-rules.ts";
import { reviewRound, type LocalObject } from "../../federation/guard/guard.ts";

export interface EntryReplicationDeps {
  readonly context: Pick<
    RootContext,
    | "access"
    | "clock"
    | "consensus"
    | "expiryClock"
    | "metrics"
    | "replicationGuard"
    | "roundRequests"
    | "settings"
    | "store"
  >;
  readonly log: Log;
  readonly primary: Rpc;
  /** Returns the replication token. */
  token(): string;
}

const copiedKinds: readonly string[] = configKinds.filter((kind) => rowOfKind(kind).isReplicated);

export function configEntryReplication(deps: EntryReplicationDeps): LeaderRoutine {
  const { context, log, token } = deps;
  const gauges = new RoundGauges(context.metrics, "config-entries");

  return new LeaderRoutine((signal) =>
    runReplicationLoop(
      {
        clock: context.clock,
        gauges,
        requests: context.roundRequests?.entries,
        // Skip without a token: an anonymous listing would be nearly empty.
        round: async (round) => {
          if (context.access !== undefined && token() === "") return round.seenIndex;
          const index = await replicateEntries(deps, round);
          gauges.report(index);
          return index;
        },
        failed: (error) => {
          gauges.report("failed");
          log.warn("failed to replicate config entries, will retry", { error: messageOf(error) });
        },
      },
      signal,
    ),
  );
}

/** Returns the primary's index up to which all is replicated. */
async function replicateEntries(deps: EntryReplicationDeps, round: Round): Promise<number> {
  const { context, log, primary, token } = deps;
  const request = ConfigEntryListAllRequest.make({
    Datacenter: context.settings.primaryDatacenter,
    Token: token(),
    MinQueryIndex: round.seenIndex,
    Kinds: copiedKinds,
  });
  const there = await primary.call(configEntryListAll, request, round.listing);
  const isPart = there.ResultsFilteredByACLs;
  if (isPart) {
    log.warn("the replication token cannot read all config entries; skipping local deletions", {
      effect: "unreadable entries and intentions are not replicated",
      remedy: "grant it operator:read, and service:read on all services of all namespaces",
    });
  }

  // A namespace's arrival requests another round.
  const listed = byKey(
    there.Entries.filter(
      (one) =>
        one.Namespace === anyNamespace || namespaceProblem(context.store, namespaceOf(one)) === undefined,
    ),
  );

  const { signal } = round;
  const held = await reviewRound(context.replicationGuard, {
    kind: "entries",
    token: request.Token,
    signal,
    compare: () => outcomesOf(readConfigEntries(context.store, ""), listed, isPart),
  });
  if (held === undefined) return replicateEntries(deps, { ...round, seenIndex: 0 });

  await converge(
    deps,
    { signal, held },
    (local) =>
      new Map([
        ...[...local].filter(([key, { Kind }]) => isPart || held.has(key) || !rowOfKind(Kind).isReplicated),
        ...[...listed].filter(([key]) => !held.has(key)),
      ]),
  );
  return there.Index;
}

/** An overwrite counts as a loss: one entry holds all intentions of a destination. */
function outcomesOf(local: readonly ConfigEntry[], listed: Entries, isPart: boolean): readonly LocalObject[] {
  return local
    .filter(({ Kind }) => rowOfKind(Kind).isReplicated)
    .map((entry) => {
      const id = entryKey(entry);
      const label = `${entry.Kind} ${quoteGo(qualifiedNameOf(entry))}`;
      const wanted = listed.get(id);
      if (wanted === undefined) return { id, label, outcome: isPart ? "skipped" : "lost" };
      return { id, label, outcome: isSameEntry(entry, wanted) ? "shared" : "lost" };
    });
}

/** Writes until the local entries are the wanted ones. Throws the refusal of an entry that no plan gets in. */
async function converge(
  { context: { clock, consensus, expiryClock, settings, store }, log }: EntryReplicationDeps,
  { signal, held }: { readonly signal: AbortSignal; readonly held: ReadonlySet<string> },
  wantedBeside: (local: Entries) => Entries,
): Promise<void> {
  const take: TakeStep = async (step) => {
    signal.throwIfAborted();
    const request = {
      Datacenter: settings.datacenter,
      Token: "",
      Stamp: changeStamp({ clock, expiryClock }),
      ...step,
    };
    await proposeConfigEntry(consensus, request, "copy");
  };

  for (let refusedBefore = Infinity; ;) {
    const local = byKey(readConfigEntries(store, ""));
    const all = await takeAll(directSteps(local, wantedBeside(local)), take);
    const [refused] = all;
    if (refused === undefined) return;
    if (all.length >= refusedBefore) throw refused.error;
    refusedBefore = all.length;

    const wanted = wantedBeside(byKey(readConfigEntries(store, "")));
    const planned = await planDetours({ store, wanted, yieldTurn: () => clock.slicer.checkpoint() });
    if (planned === undefined || planned.some(({ Entry }) => held.has(entryKey(Entry)))) throw refused.error;

    // The leader's controllers may have written the datacenter's own kinds meanwhile.
    const plan = planned.filter(({ Entry }) => rowOfKind(Entry.Kind).isReplicated);
    const steps = plan.map(({ Op, Entry }) => `${Op} ${Entry.Kind}/${nameOfEntry(Entry)}`).join(", ");
    log.info("replicating config entries that depend on each other", { steps });
    for (const step of plan) await take(step);
  }
}

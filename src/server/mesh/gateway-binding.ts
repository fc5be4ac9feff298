/** Leader controller that binds routes to API gateways and updates their status. */
import {
  collectSliced,
  completeWork,
  concatSliced,
  mapSliced,
  type SlicedWork,
} from "../../lib/async/sliced-work.ts";
import { namespacePart, splitQualified } from "../../domain/qualified-name.ts";
import {
  entriesOf,
  configEntries,
  countEntries,
  entryKindTopic,
  readWrittenEntry,
  walkEntriesOf,
} from "../../state/mesh/config-entries.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { bindRoutes, fitsRoute, bindingKinds } from "../../mesh/api-gateway/bind.ts";
import { compileChain } from "../../mesh/chain/compile.ts";
import type { RowChange } from "../../state/store/change-log.ts";
import type { Scope } from "../../state/store/scope.ts";
import { WatchSet } from "../../state/store/watch.ts";
import { ChainError } from "../../mesh/chain/error.ts";
import { exactOfMs } from "../../wire/schema/time.ts";
import type { BoundAPIGateway } from "../../wire/structs/config/api-gateway.ts";
import type { ConfigEntry } from "../../wire/structs/config/entry.ts";
import { withSplitBindings } from "../../wire/structs/config/references.ts";
import { withHash } from "../../wire/structs/config/rules/entry-rules.ts";
import type { RootContext } from "../context.ts";
import { leaderController, type Round } from "../leader/controller.ts";
import type { LeaderRoutine } from "../leader/leader-routine.ts";
import { proposeConfigEntry } from "../../fsm/mesh/config-commands.ts";

export function gatewayBinding(context: RootContext, log: Log): LeaderRoutine {
  return leaderController(context, {
    settle: (scope, signal, round) => bind(context, scope, { signal, round }),
    failed: (error) => log.warn("failed to bind routes to API gateways", { error: messageOf(error) }),
  });
}

/** Depends on the entries of `bindingKinds`, and on those that the chains of the routes' services look up. */
async function bind(
  { clock, consensus, settings }: RootContext,
  scope: Scope,
  { signal, round }: { readonly signal: AbortSignal; readonly round: Round },
): Promise<void> {
  for (const kind of bindingKinds) scope.dependOn(entryKindTopic(kind));
  const covered = scope.unwatched("the round watches the kinds, and the entries of the chains");
  const nowNs = exactOfMs(clock.wallMs());
  const count = bindingKinds.reduce((sum, kind) => sum + countEntries(covered, kind), 0);
  if (count === 0) return;

  const chainReads = new WatchSet();
  const startIndex = covered.changes.lastIndex;
  const steps =
    count > unslicedEntriesMax
      ? await clock.slicer.run(plan(covered.frozen(), nowNs, chainReads))
      : completeWork(plan(covered, nowNs, chainReads));

  // A watch of each entry would take a long step to register.
  const allEntries = new WatchSet();
  covered.recording(allEntries).dependOn(configEntries.topic);
  if (mayHaveChanged(covered, chainReads, startIndex)) round.repeat();
  else round.watch(allEntries, () => mayHaveChanged(covered, chainReads, covered.changes.lastIndex - 1));

  for (const step of steps) {
    if (signal.aborted) return;
    await proposeConfigEntry(consensus, { Datacenter: settings.datacenter, Token: "", ...step });
  }
}

/** Tests if a commit after `index` may have written one of the entries that were read. */
function mayHaveChanged({ changes: log }: Scope, reads: WatchSet, index: number): boolean {
  const isRead = ({ table, key }: RowChange): boolean =>
    table === "configEntries" && reads.topics.has(configEntries.rowTopic(key));
  return log.lastIndex !== index && (log.since(index)?.some(({ changes }) => changes.some(isRead)) ?? true);
}

/** Each route compiles the discovery chains of its services. */
const unslicedEntriesMax = 32;

interface Step {
  readonly Entry: ConfigEntry;
  readonly Op: string;
}

/** Returns the writes that bring statuses and bindings up to date. Records the chains' lookups in `chainReads`. */
function* plan(scope: Scope, nowNs: bigint, chainReads: WatchSet): SlicedWork<readonly Step[]> {
  const entries = yield* concatSliced<ConfigEntry>(
    bindingKinds.map((kind) =>
      collectSliced(walkEntriesOf(scope, kind), (entry) => entry, unslicedEntriesMax),
    ),
  );

  const find = entriesOf(scope.recording(chainReads));
  const problemOf = (service: string, protocol: string): string | undefined => {
    try {
      const chain = compileChain(find, { service, datacenter: "dc1", trustDomain: "consul.domain" });
      return fitsRoute(chain.Protocol, protocol)
        ? undefined
        : "route protocol does not match targeted service protocol";
    } catch (error) {
      if (error instanceof ChainError) return error.message;
      throw error;
    }
  };

  const { evaluated, bound, gone } = yield* bindRoutes(entries, { problemOf, nowNs });
  return yield* concatSliced<Step>([
    mapSliced(evaluated, ({ Kind: kind, Name: name, Status }) => ({
      Entry: withSplitBindings({ ...readWrittenEntry(scope, { kind, name }), Status } as ConfigEntry),
      Op: "upsert-with-status-cas",
    })),
    collectSliced(bound, (one) => ({ Entry: withHash(storedBinding(one)), Op: "upsert-cas" }), 1),
    collectSliced(gone, (one) => ({ Entry: storedBinding(one), Op: "delete-cas" }), 1),
  ]);
}

/** Converts a qualified entry for storage. Like others, it names the default namespace if it refers to another. */
function storedBinding(entry: BoundAPIGateway): ConfigEntry {
  const { Name, Namespace } = splitQualified(entry.Name);
  const routes = (entry.Listeners ?? []).flatMap(({ Routes }) => (Routes ?? []).map((one) => one.Name));
  const reachesOut = [...routes, ...Object.keys(entry.Services ?? {})].some(
    (name) => namespacePart(name) !== "",
  );
  return withSplitBindings({ ...entry, Name, Namespace: Namespace || (reachesOut ? "default" : "") });
}

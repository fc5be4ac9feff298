/** Replicates the definitions of namespaces from the primary datacenter. Their keys and services stay local. */
import { isUnknownMethod } from "../../domain/errors/match.ts";
import { defaultNamespace } from "../../domain/namespaces.ts";
import { namespaceCommand } from "../../fsm/namespaces/namespace-command.ts";
import { propose } from "../../fsm/propose.ts";
import { pause } from "../../lib/async/pause.ts";
import { messageOf } from "../../lib/errors.ts";
import { namespaceList } from "../../wire/namespaces/methods.ts";
import { Namespace, NamespaceQuery, NamespaceQuota } from "../../wire/namespaces/structs.ts";
import { listNamespaces, namespaces } from "../../state/namespaces/table.ts";
import { LeaderRoutine } from "../leader/leader-routine.ts";
import type { EntryReplicationDeps } from "../mesh/config/entry-replication.ts";
import { type Round, RoundGauges, runReplicationLoop } from "../leader/replication-loop.ts";
import { unlessRefused } from "../refused.ts";

/** Interval at which a primary datacenter without namespaces is asked again. */
const unsupportedMs = 60_000;

export function namespaceReplication(deps: EntryReplicationDeps): LeaderRoutine {
  const { context, log, token } = deps;
  const gauges = new RoundGauges(context.metrics, "namespaces");
  return new LeaderRoutine((signal) =>
    runReplicationLoop(
      {
        clock: context.clock,
        gauges,
        requests: context.roundRequests?.namespaces,
        round: async (round) => {
          if (context.access !== undefined && token() === "") return 0;
          const index = await replicate(deps, round);
          gauges.report(index);
          return index;
        },
        failed: (error) => {
          gauges.report("failed");
          log.warn("failed to replicate namespaces, will retry", { error: messageOf(error) });
        },
      },
      signal,
    ),
  );
}

async function replicate(
  { context, log, primary, token }: EntryReplicationDeps,
  round: Round,
): Promise<number> {
  const { clock, consensus, store, settings, roundRequests } = context;
  // Never stale: a lagging server's list would bring a deleted namespace back.
  const request = NamespaceQuery.make({
    Datacenter: settings.primaryDatacenter,
    Token: token(),
    MinQueryIndex: round.seenIndex,
    RequireConsistent: true,
    WithDeleted: true,
  });
  const there = await primary.call(namespaceList, request, round.listing).catch(async (error: unknown) => {
    if (!isUnknownMethod(error)) throw error;
    await pause(clock, unsupportedMs, round.listing);
  });
  if (there === undefined) return 0;
  if (!there.IsComplete) log.warn("the replication token cannot read all namespaces: give it operator:read");

  const wanted = new Map(
    (there.Namespaces ?? []).filter(({ DeletedAt }) => DeletedAt === 0).map((row) => [row.Name, row]),
  );
  const run = async (Op: string, row: Namespace): Promise<void> => {
    round.signal.throwIfAborted();
    unlessRefused(await propose(consensus, namespaceCommand, { Op, Namespace: row, Policy: null }));
  };

  for (const local of namespaces.all(store)) {
    const { Name: namespace, SourceIndex } = local;
    if (SourceIndex === 0 || wanted.get(namespace)?.CreateIndex === SourceIndex) continue;
    if (
      there.Deleted?.some(({ Name, CreateIndex }) => Name === namespace && CreateIndex === SourceIndex) ===
      true
    ) {
      await run("mark", { ...local, DeletedAt: clock.wallMs() });
      await run("remove", local);
      log.info("deleted a namespace that the primary datacenter has deleted", { namespace });
    } else if (there.IsComplete && local.DeletedAt === 0) {
      // The primary was restored or rebuilt. Without a source, the namespace can be deleted here.
      await run("upsert", { ...local, SourceIndex: 0 });
      log.warn("the primary datacenter lost a namespace without deleting it: keeping its data", {
        namespace,
      });
    }
  }

  const present = new Map(listNamespaces(store).map((row) => [row.Name, row]));
  for (const source of wanted.values()) {
    const local = present.get(source.Name);
    const row = { ...source, SourceIndex: source.Name === defaultNamespace ? 0 : source.CreateIndex };
    if (isCopyOf(local, row)) continue;
    await run("upsert", { ...row, Quota: row.Quota ?? NamespaceQuota.zero });
    // The other loops skip the rows of a namespace until it exists here and follows the primary.
    if (local?.SourceIndex !== row.SourceIndex) {
      for (const kind of ["policies", "roles", "tokens", "entries"] as const) {
        void roundRequests?.[kind].request();
      }
    }
  }

  return there.Index;
}

function isCopyOf(local: Namespace | undefined, row: Namespace): boolean {
  return local?.SourceIndex === row.SourceIndex && definitionOf(local) === definitionOf(row);
}

function definitionOf(row: Namespace): string {
  return Namespace.json({ ...row, CreateIndex: 0, ModifyIndex: 0 });
}

/**
 * Migrates pre-1.9 intentions to config entries and sets the `intention-format` marker. Consul servers do not read or
 * write intentions until it is set. Source: Consul's leader_intentions.go.
 */
import {
  isIntentionFormatSet,
  proposeConfigEntry,
  proposeIntention,
} from "../../../fsm/mesh/config-commands.ts";
import { withHash } from "../../../wire/structs/config/rules/entry-rules.ts";
import { messageOf } from "../../../lib/errors.ts";
import type { Log } from "../../../lib/log.ts";
import { legacyIntentions, readConfigEntry } from "../../../state/mesh/config-entries.ts";
import { intentionList } from "../../../wire/rpc/intention-methods.ts";
import { type Intention, IntentionListRequest } from "../../../wire/structs/intention.ts";
import { hasLegacyIntentions, legacyEntries } from "./legacy-intentions.ts";
import type { RootContext } from "../../context.ts";
import { findConsulBefore, intentionEntriesMinor } from "../../older-consul.ts";
import { LeaderRoutine } from "../../leader/leader-routine.ts";
import { runReplicationLoop } from "../../leader/replication-loop.ts";

/**
 * Resolves to false if the migration must wait for a server before 1.9, or for the primary's entries. Rejects
 * if a Raft proposal fails.
 */
export async function migrateLegacyIntentions(context: RootContext, log: Log): Promise<boolean> {
  const { store, primary } = context;
  const intentions = legacyIntentions.scan(store).size;
  if (intentions === 0 && isIntentionFormatSet(store)) return true;
  if (findConsulBefore(context, intentionEntriesMinor) !== undefined) return false;
  if (primary !== undefined && intentions > 0) return false;
  await convertLegacy(context);
  if (intentions > 0) log.info("migrated intentions to config entries", { intentions });
  return true;
}

/** Writes an entry for each destination that has none, and empties the legacy table. */
async function convertLegacy(context: RootContext): Promise<void> {
  const { store, clock, consensus, settings } = context;
  for (const Entry of await clock.slicer.run(legacyEntries(legacyIntentions.walk(store)))) {
    // An earlier leader may have been stopped halfway.
    if (readConfigEntry(store, { kind: Entry.Kind, name: Entry.Name }) !== undefined) continue;
    const request = { Datacenter: settings.datacenter, Entry: withHash(Entry), Op: "upsert-cas", Token: "" };
    await proposeConfigEntry(consensus, request);
  }
  await proposeIntention(context.consensus, { Op: "delete-all" });
}

/** Repeats `step` every second until it resolves to true, and backs off after a failure. */
function untilDone(
  { clock }: RootContext,
  log: Log,
  step: (signal: AbortSignal) => Promise<boolean>,
): LeaderRoutine {
  return new LeaderRoutine((leading) => {
    const done = new AbortController();
    const round = async (): Promise<number> => {
      if (await step(leading)) done.abort();
      return 0;
    };
    const failed = (error: unknown): void =>
      log.warn("failed to check for legacy intentions, will retry", { error: messageOf(error) });
    return runReplicationLoop({ clock, round, failed }, AbortSignal.any([leading, done.signal]));
  });
}

/** Retries a migration that had to wait. */
export function intentionMigration(context: RootContext, log: Log): LeaderRoutine {
  return untilDone(context, log, () => migrateLegacyIntentions(context, log));
}

/** Replicates legacy intentions in a secondary datacenter, until its servers and the primary's use config entries. */
export function legacyIntentionReplication(
  context: RootContext,
  log: Log,
  token: () => string,
): LeaderRoutine {
  const { store, primary, settings } = context;
  return untilDone(context, log, async (signal) => {
    if (primary === undefined || context.authority === undefined) return true;
    // An anonymous listing would be nearly empty.
    if (context.access !== undefined && token() === "") return false;

    const request = IntentionListRequest.make({ Datacenter: settings.primaryDatacenter, Token: token() });
    const reply = await primary.call(intentionList, request, signal);
    const listed = reply.Intentions ?? [];
    const isPart = reply.ResultsFilteredByACLs;
    if (reply.DataOrigin !== "config" || findConsulBefore(context, intentionEntriesMinor) !== undefined) {
      await copyLegacy(context, listed, isPart);
      return false;
    }

    if (!hasLegacyIntentions(store)) return true;
    if (isPart) {
      // The entries that the token cannot read never arrive.
      await convertLegacy(context);
      return true;
    }

    const isReplicated = ({ DestinationName: name, ID }: Intention): boolean =>
      ID === "" || readConfigEntry(store, { kind: "service-intentions", name }) !== undefined;
    if (!listed.every(isReplicated)) return false;
    await proposeIntention(context.consensus, { Op: "delete-all" });
    return true;
  });
}

function pairOf({ SourceName, DestinationName }: Intention): string {
  return JSON.stringify([SourceName, DestinationName]);
}

/**
 * The legacy table holds only intentions with an ID. Deletes come first, since Consul refuses a repeated pair.
 * A listing that ACLs have filtered deletes only the intentions that it replaces.
 */
async function copyLegacy(
  context: RootContext,
  listed: readonly Intention[],
  isPart: boolean,
): Promise<void> {
  const pairs = new Set(listed.map(pairOf));
  const wanted = new Map(listed.filter(({ ID }) => ID !== "").map((one) => [one.ID, one]));
  for (const local of legacyIntentions.all(context.store).map((row) => row.decode())) {
    const remote = wanted.get(local.ID);
    if (remote === undefined && isPart && !pairs.has(pairOf(local))) continue;
    if (remote === undefined) await proposeIntention(context.consensus, { Op: "delete", Intention: local });
    else if (remote.UpdatedAt === local.UpdatedAt) wanted.delete(local.ID);
  }
  for (const one of wanted.values()) {
    await proposeIntention(context.consensus, { Op: "update", Intention: one });
  }
}

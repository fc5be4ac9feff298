/**
 * Migrates pre-1.9 intentions to config entries and sets the `intention-format` marker. Consul servers do not read or
 * write intentions until it is set. Source: Consul's leader_intentions.go.
 */
import { getOrCreate } from "../../../lib/collections/get-or-create.ts";
import { readConfigEntry, legacyIntentions } from "../../../state/mesh/config-entries.ts";
import { proposeEncoded } from "../../../fsm/propose.ts";
import type { Log } from "../../../lib/log.ts";
import { ServiceIntentions, SourceIntention } from "../../../wire/structs/config/intentions.ts";
import { withHash } from "../../../wire/structs/config/rules/entry-rules.ts";
import { normalizeIntentions } from "../../../wire/structs/config/rules/intention-rules.ts";
import { Intention, IntentionRequest } from "../../../wire/structs/intention.ts";
import type { RootContext } from "../../context.ts";
import { proposeConfigEntry } from "../../../fsm/config-commands.ts";
import { getSystemMetadata } from "../../../state/cluster/system-metadata.ts";

function sourceOf(one: Intention): SourceIntention {
  return SourceIntention.make({
    Name: one.SourceName,
    Action: one.Action,
    Type: one.SourceType,
    Description: one.Description,
    LegacyID: one.ID,
    LegacyMeta: one.Meta,
    LegacyCreateTime: one.CreatedAt,
    LegacyUpdateTime: one.UpdatedAt,
  });
}

/** One entry for each destination. */
function entriesOf(intentions: readonly Intention[]): readonly ServiceIntentions[] {
  const byName = new Map<string, SourceIntention[]>();
  for (const one of intentions) {
    const sources = getOrCreate(byName, one.DestinationName, () => []);
    sources.push(sourceOf(one));
  }
  return [...byName].map(([Name, Sources]) =>
    withHash(normalizeIntentions(ServiceIntentions.make({ Name, Sources }), "legacy")),
  );
}

/** No-op if the marker is set. Rejects if a Raft proposal fails. */
export async function migrateLegacyIntentions(
  { store, consensus, primary, settings }: RootContext,
  log: Log,
): Promise<void> {
  if (getSystemMetadata(store, "intention-format") === "config-entry") return;
  const old = legacyIntentions.all(store).map((row) => row.decode());
  // Secondary datacenters replicate the entries.
  const entries = primary === undefined ? entriesOf(old) : [];
  for (const Entry of entries) {
    // An earlier leader may have been stopped halfway.
    if (readConfigEntry(store, { kind: Entry.Kind, name: Entry.Name }) !== undefined) continue;
    const request = { Datacenter: settings.datacenter, Entry, Op: "upsert-cas", Token: "" };
    await proposeConfigEntry(consensus, request);
  }
  const end = IntentionRequest.make({ Op: "delete-all" });
  await proposeEncoded(consensus, { type: 12, codec: IntentionRequest }, end);
  if (old.length > 0) log.info("migrated intentions to config entries", { intentions: old.length });
}

/** Names the cluster's sequence of writes, so that an index of another cluster is not mistaken for one of its own. */
import { propose } from "../../fsm/propose.ts";
import { systemMetadataCommand } from "../../fsm/system-commands.ts";
import { historyIdKey } from "../../domain/well-known-names.ts";
import { SystemMetadataEntry, SystemMetadataRequest } from "../../wire/structs/operator.ts";
import type { RootContext } from "../context.ts";
import type { Scope } from "../../state/store/scope.ts";
import { getSystemMetadata } from "../../state/cluster/system-metadata.ts";

/** Returns "" until a leader has stored an ID. */
export function historyIdOf(scope: Scope): string {
  return getSystemMetadata(scope, historyIdKey) ?? "";
}

/** Returns the part of an ID that restores keep: the first ID of the cluster from which the state descends. */
export function originOf(historyId: string): string {
  return historyId.split("/")[0] ?? "";
}

/** Stores an ID if there is none. A restore gets a new one: the snapshot's cluster may have continued differently. */
export async function ensureHistoryId(
  server: RootContext,
  { isRestored }: { readonly isRestored: boolean },
): Promise<void> {
  const origin = originOf(historyIdOf(server.store));
  if (origin !== "" && !isRestored) return;
  const Value = origin === "" ? server.uuid() : `${origin}/${server.uuid()}`;
  const Entry = SystemMetadataEntry.make({ Key: historyIdKey, Value });
  await propose(server.consensus, systemMetadataCommand, SystemMetadataRequest.make({ Op: "upsert", Entry }));
}

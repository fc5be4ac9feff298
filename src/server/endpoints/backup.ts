/**
 * Records when a backup was last verified, so that the servers can export its age after the snapshot agent has died.
 *
 * The record is one system metadata entry, which Consul 1.16 replicates too.
 */
import { propose } from "../../fsm/propose.ts";
import { systemMetadataCommand } from "../../fsm/system-commands.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { backupRecordKey } from "../../domain/well-known-names.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { operatorReportBackup } from "../../wire/rpc/operator-methods.ts";
import { SystemMetadataEntry, SystemMetadataRequest } from "../../wire/structs/operator.ts";
import { endpoint, type AnyEndpoint } from "../context.ts";
import type { Scope } from "../../state/store/scope.ts";
import { getSystemMetadata } from "../../state/cluster/system-metadata.ts";

/** Returns `undefined` until a backup is reported. `atMs` is the leader's wall time. */
export function newestBackup(store: Scope): { readonly atMs: number; readonly maxAgeMs: number } | undefined {
  const text = getSystemMetadata(store, backupRecordKey);
  if (text === undefined) return undefined;
  const fields = new URLSearchParams(text);
  return { atMs: Number(fields.get("at_ms")), maxAgeMs: Number(fields.get("max_age_ms")) };
}

const report = endpoint({
  method: operatorReportBackup,
  handle: async ({ consensus, clock }, { MaxAge }) => {
    if (MaxAge <= 0) throw new RpcError("MaxAge must be positive");
    const Value = `at_ms=${Math.floor(clock.wallMs())}&max_age_ms=${Math.ceil(MaxAge / millisecondNs)}`;
    const Entry = SystemMetadataEntry.make({ Key: backupRecordKey, Value });
    await propose(consensus, systemMetadataCommand, SystemMetadataRequest.make({ Op: "upsert", Entry }));
    return true;
  },
});

export const backupEndpoints: readonly AnyEndpoint[] = [report];

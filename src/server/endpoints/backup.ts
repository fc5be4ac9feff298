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
import { operatorReadBackup, operatorReportBackup } from "../../wire/rpc/operator-methods.ts";
import { SystemMetadataEntry, SystemMetadataRequest } from "../../wire/structs/operator.ts";
import { blockingRead } from "../blocking.ts";
import { endpoint, type AnyEndpoint } from "../context.ts";
import type { Scope } from "../../state/store/scope.ts";
import { getSystemMetadata, systemMetadata } from "../../state/cluster/system-metadata.ts";

/** Returns `undefined` until a backup is reported. `atMs` is the leader's wall time. */
export function newestBackup(scope: Scope): { readonly atMs: number; readonly maxAgeMs: number } | undefined {
  const text = getSystemMetadata(scope, backupRecordKey);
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

const read = endpoint({
  method: operatorReadBackup,
  handle: async (server, request, caller) => {
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) => ({
      index: systemMetadata.get(scope, backupRecordKey)?.ModifyIndex ?? 1,
      value: newestBackup(scope),
    }));
    const { atMs = 0, maxAgeMs = 0 } = value ?? {};
    return { Backup: { VerifiedAt: atMs, MaxAge: maxAgeMs * millisecondNs }, ...meta };
  },
});

export const backupEndpoints: readonly AnyEndpoint[] = [read, report];

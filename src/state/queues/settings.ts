/** The table of the queues that limit attempts or stalls, or have a backoff. */
import { attemptBackoffMs, defaultBackoffMs, defaultMaxBackoffMs } from "../../domain/queues.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { isSameValue } from "../../lib/collections/same-value.ts";
import { QueueSettings, type QueueRequest } from "../../wire/queues/structs.ts";
import { recordLogUse } from "../cluster/log-use.ts";
import type { Scope } from "../store/scope.ts";
import { Table } from "../store/table.ts";
import { features } from "../../wire/gossip/features.ts";

export const queueSettings = new Table<QueueSettings, "limitsStalls">({
  name: "queue-settings",
  level: "scope",
  key: ({ Prefix }) => Prefix,
  groups: { limitsStalls: ({ MaxStalls }) => (MaxStalls === 0 ? undefined : "set") },
  bytesOf: ({ Prefix }) => Prefix.length,
  quota: { Keys: "rows", Bytes: "bytes" },
  added: {
    level: features.queues.level,
    recordName: "QueueSettings",
    kind: "queue settings",
    clause: "a queue has settings",
    remedy: 'Delete them with "proconsul queue configure -reset". "proconsul queue status" lists them.',
  },
  addedGroups: [
    {
      group: "limitsStalls",
      level: features.queueStalls.level,
      kind: "the queue setting max-stalls",
      clause: "a queue has the setting max-stalls",
      remedy:
        'Unset it with "proconsul queue configure -max-stalls=0". "proconsul queue status" lists the settings.',
    },
  ],
  record: { type: 55, codec: QueueSettings, indexOf: ({ ModifyIndex }) => ModifyIndex },
});

/** Returns the stored settings. A request that changes none raises no index. */
export function configureQueue(scope: Scope, index: number, request: QueueRequest): QueueSettings {
  const existing = queueSettings.get(scope, request.Key);
  const settings: QueueSettings = {
    Prefix: request.Key,
    MaxAttempts: request.MaxAttempts ?? existing?.MaxAttempts ?? 0,
    MaxStalls: request.MaxStalls ?? existing?.MaxStalls ?? 0,
    Backoff: request.Backoff ?? existing?.Backoff ?? defaultBackoffMs * millisecondNs,
    MaxBackoff: request.MaxBackoff ?? existing?.MaxBackoff ?? defaultMaxBackoffMs * millisecondNs,
    CreateIndex: existing?.CreateIndex ?? index,
    ModifyIndex: index,
  };
  if (existing !== undefined && isSameValue({ ...existing, ModifyIndex: index }, settings)) return existing;
  if (settings.MaxStalls > 0) recordLogUse(scope, index, "queue-claim");
  queueSettings.put(scope, index, settings);
  return settings;
}

/** Returns the delay after an item's failed attempt. */
export function backoffMsOf({ Backoff, MaxBackoff }: QueueSettings, attempts: number): number {
  return attemptBackoffMs({ firstMs: wholeMs(Backoff), maxMs: wholeMs(MaxBackoff) }, attempts);
}

export const wholeMs = (durationNs: number): number => Math.ceil(durationNs / millisecondNs);

/** Log command 57: creates, updates and deletes namespaces. */
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { namespaceFeature } from "../../wire/gossip/features.ts";
import { errorText } from "../../domain/errors/code.ts";
import * as codes from "../../domain/errors/codes.ts";
import { defaultNamespace } from "../../domain/namespaces.ts";
import { openNamespaceAcls, removeNamespaceTokens } from "../../state/acl/namespace-acls.ts";
import { systemMetadata } from "../../state/cluster/system-metadata.ts";
import { recordLogUse } from "../../state/cluster/log-use.ts";
import { kvHistoryLog, kvs } from "../../state/kv/tables.ts";
import { freeNamespaceVirtualIps, removeNamespaceEntries } from "../../state/mesh/namespace-mesh.ts";
import { recordNamespaceDeletion } from "../../state/namespaces/deletions.ts";
import { forgetTenant } from "../../state/namespaces/node-tenants.ts";
import { namespaces, getNamespace, metadataPrefix, isBuiltIn } from "../../state/namespaces/table.ts";
import { Refusal } from "../../state/store/refusal.ts";
import type { Scope } from "../../state/store/scope.ts";
import { namespaceRecordType } from "../../wire/namespaces/envelope.ts";
import { NamespaceCommand, type Namespace } from "../../wire/namespaces/structs.ts";
import { type Command, notUnderstood } from "../command.ts";
import { sessions } from "../../state/sessions/table.ts";
import { servicesIndex, checksIndex } from "../../state/catalog/tables.ts";
import { queueSettings } from "../../state/queues/settings.ts";
import { overrides } from "../../state/overrides/table.ts";

/** Returns the stored row of an `upsert`. */
export const namespaceCommand: Command<
  NamespaceCommand,
  Namespace | Refusal | undefined | typeof notUnderstood
> = {
  type: namespaceRecordType,
  codec: NamespaceCommand,
  feature: ({ Op, Namespace: row }) => (Op === "upsert" ? namespaceFeature(row.Name) : undefined),
  isLong: (_scope, { Op }) => Op === "remove",
  apply: (store, index, { Op, Namespace: row, Policy }) => {
    recordLogUse(store, index, "namespace");
    if (Op === "upsert") return upsert(store, index, { Namespace: row, Policy });
    if (Op === "mark") return mark(store, index, row);
    return Op === "remove" ? remove(store, index, row) : notUnderstood;
  },
};

function upsert(
  scope: Scope,
  index: number,
  { Namespace: given, Policy }: Omit<NamespaceCommand, "Op">,
): Namespace | Refusal {
  const existing = getNamespace(scope, given.Name);
  if (existing !== undefined && existing.DeletedAt !== 0) {
    return new Refusal(errorText(codes.deletedNamespace, given.Name));
  }

  const quota = given.Quota ?? existing?.Quota ?? null;
  const Quota = quota !== null && Object.values(quota).some((limit) => limit > 0) ? quota : null;
  const row = {
    ...given,
    Quota,
    Usage: null,
    DeletedAt: 0,
    CreateIndex: existing?.CreateIndex ?? index,
    ModifyIndex: index,
  };

  // Any row keeps older servers out, so there must be a way to remove this one.
  if (isBuiltIn(row)) namespaces.delete(scope, index, row.Name);
  else namespaces.put(scope, index, row);

  if (existing === undefined) {
    const created = scope.in(row.Name);
    openNamespace(created);
    openNamespaceAcls(created, index, Policy);
    // Query indexes stay above those of an earlier namespace of this name.
    for (const table of [kvs.index, sessions.index, servicesIndex, checksIndex]) {
      created.setIndex(table, index);
    }
  }
  return row;
}

/** Gives a new or restored namespace the cluster's settings. */
export function openNamespace(scope: Scope): void {
  kvHistoryLog.write(scope).limits = kvHistoryLog.read(scope.cluster).limits;
}

function mark(scope: Scope, index: number, { Name, DeletedAt }: Namespace): undefined {
  const existing = namespaces.get(scope, Name);
  if (existing?.DeletedAt !== 0 || Name === defaultNamespace) return;
  namespaces.put(scope, index, { ...existing, DeletedAt, ModifyIndex: index });
  recordNamespaceDeletion(scope, index, existing);
}

/** Drops the whole scope, so the time does not grow with the number of keys. */
function* remove(scope: Scope, index: number, { Name }: Namespace): SlicedWork<undefined> {
  if ((namespaces.get(scope, Name)?.DeletedAt ?? 0) === 0) return;
  const removed = scope.in(Name);
  // A restored snapshot may hold the settings without any command, and an older server cannot load it.
  if (queueSettings.scan(removed).size > 0) recordLogUse(scope, index, "queue");
  if (overrides.scan(removed).size > 0) recordLogUse(scope, index, "override");
  yield* removeNamespaceTokens(removed, index);
  yield* removeNamespaceEntries(removed, index);
  for (const { Key } of systemMetadata.all(scope, metadataPrefix(removed))) {
    systemMetadata.delete(scope, index, Key);
  }
  for (const catalog of [removed, ...removed.peers()]) yield* forgetTenant(catalog);
  yield* scope.eraseChanges((entry) => entry.Namespace === Name);
  removed.discardNamespace();
  yield* freeNamespaceVirtualIps(removed, index);
  namespaces.delete(scope, index, Name);
}

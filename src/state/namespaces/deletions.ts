/** Records of the latest deletions of namespaces. They let a secondary datacenter tell a deletion from a loss. */
import { setSystemMetadata, systemMetadata } from "../cluster/system-metadata.ts";
import type { Scope } from "../store/scope.ts";

const prefix = "deleted-namespace/";
const deletionsMax = 1000;

interface Deletion {
  readonly Name: string;
  readonly CreateIndex: number;
}

export function recordNamespaceDeletion(scope: Scope, index: number, { Name, CreateIndex }: Deletion): void {
  setSystemMetadata(scope, index, { Key: prefix + String(CreateIndex), Value: Name });
  const newestFirst = systemMetadata.all(scope, prefix).toSorted((a, b) => b.ModifyIndex - a.ModifyIndex);
  for (const { Key } of newestFirst.slice(deletionsMax)) systemMetadata.delete(scope, index, Key);
}

export function listDeletions(scope: Scope): readonly Deletion[] {
  return systemMetadata
    .all(scope, prefix)
    .map(({ Key, Value }) => ({ Name: Value, CreateIndex: Number(Key.slice(prefix.length)) }));
}

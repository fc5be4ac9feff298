/** System metadata: key-value pairs that servers share, and that Consul's servers keep too. */
import type { Infer } from "../../wire/schema/codec.ts";
import { SystemMetadataEntry } from "../../wire/structs/operator.ts";
import type { Scope } from "../store/scope.ts";
import { Table } from "../store/table.ts";

/** The first folder of a key, with the prefix of its namespace. */
const firstFolder = /^(?:namespace\/[\w-]*\/)?[\w-]+\//u;

export const systemMetadata = new Table<Infer<typeof SystemMetadataEntry>, "byFolder">({
  name: "system-metadata",
  level: "cluster",
  key: ({ Key }) => Key,
  groups: { byFolder: ({ Key }) => firstFolder.exec(Key)?.[0] },
  record: { type: 31, codec: SystemMetadataEntry, indexOf: ({ ModifyIndex }) => ModifyIndex },
});

export function getSystemMetadata(scope: Scope, key: string): string | undefined {
  return systemMetadata.get(scope, key)?.Value;
}

export function setSystemMetadata(
  scope: Scope,
  index: number,
  { Key, Value }: { readonly Key: string; readonly Value: string },
): void {
  const CreateIndex = systemMetadata.get(scope, Key)?.CreateIndex ?? index;
  systemMetadata.put(scope, index, { Key, Value, CreateIndex, ModifyIndex: index });
}

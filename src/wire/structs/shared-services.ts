/** Services that a cluster exports to its peers and imports from them. Source: Consul's API client. */
import type { Infer } from "../schema/codec.ts";
import { list } from "../schema/collections.ts";
import { namespacedStruct } from "../schema/namespaced.ts";
import { bareName, str } from "../schema/scalars.ts";
import { struct } from "../schema/struct.ts";
import { queryMeta } from "./common.ts";

export const ResolvedExportedService = namespacedStruct("ResolvedExportedService", {
  Service: bareName,
  Consumers: struct("ResolvedConsumers", { Peers: list(str) }),
});
export type ResolvedExportedService = Infer<typeof ResolvedExportedService>;

export const ImportedService = namespacedStruct("ImportedService", { Service: bareName, SourcePeer: str });
export type ImportedService = Infer<typeof ImportedService>;

export const IndexedResolvedExports = struct("IndexedResolvedExports", {
  Services: list(ResolvedExportedService),
  ...queryMeta,
});

export const IndexedImportedServices = struct("IndexedImportedServices", {
  Services: list(ImportedService),
  ...queryMeta,
});

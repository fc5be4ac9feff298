/** RPCs that list exported and imported services. Only Proconsul servers have them. */
import { DCSpecificRequest } from "../structs/common.ts";
import { IndexedImportedServices, IndexedResolvedExports } from "../structs/shared-services.ts";
import { read } from "./method.ts";

export const resolvedExports = read("Internal.ResolvedExports", {
  request: DCSpecificRequest,
  reply: IndexedResolvedExports,
  access: { requires: "mesh:read" },
  tenancy: "cluster",
});
export const resolvedImports = read("Internal.ResolvedImports", {
  request: DCSpecificRequest,
  reply: IndexedImportedServices,
  access: { requires: "mesh:read" },
  tenancy: "cluster",
});

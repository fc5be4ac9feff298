/** RPCs that list exported and imported services. Only Proconsul servers have them. */
import { DCSpecificRequest } from "../structs/common.ts";
import { IndexedImportedServices, IndexedResolvedExports } from "../structs/shared-services.ts";
import { read, requiring } from "./method.ts";

export const resolvedExports = requiring(
  "mesh:read",
  read("Internal.ResolvedExports", DCSpecificRequest, IndexedResolvedExports),
);
export const resolvedImports = requiring(
  "mesh:read",
  read("Internal.ResolvedImports", DCSpecificRequest, IndexedImportedServices),
);

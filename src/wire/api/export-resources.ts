/** The one resource type of Consul's v2 API that its Go client still uses. */
import type { Infer } from "../schema/codec.ts";
import { list } from "../schema/collections.ts";
import { str } from "../schema/scalars.ts";
import { struct } from "../schema/struct.ts";
import { keylessArea } from "./operation.ts";
import { datacenter } from "./parameters.ts";

export const ExportData = struct("ExportData", {
  consumers: list(struct("ExportConsumer", { peer: str })),
  services: list(str),
});
export type ExportData = Infer<typeof ExportData>;

export const ExportResourceWrite = struct("ExportResourceWrite", { data: ExportData });
export const ExportResource = struct("ExportResource", {
  /** Terraform's provider crashes without `type` and `tenancy`, and its data source needs `uid`. */
  id: struct("ResourceId", {
    uid: str,
    name: str,
    type: struct("ResourceType", { group: str, groupVersion: str, kind: str }),
    tenancy: struct("ResourceTenancy", { partition: str, namespace: str }),
  }),
  data: ExportData,
});

export const exportResourceApi = keylessArea(
  "Export resources",
  "Named groups of exports, as in Consul's v2 API. Together they form the `exported-services` config entry, which must not be written directly while they exist.",
  {
    "/api/multicluster/v2/exportedservices/{name}": {
      GET: {
        summary: "Reads a group of exports.",
        permissions: ["mesh:read"],
        tenancy: "default-only",
        query: datacenter,
        response: ExportResource,
      },
      PUT: {
        summary:
          "Exports each of the services to each of the consumers. Returns 409 if the config entry was written directly.",
        permissions: ["mesh:write"],
        tenancy: "default-only",
        query: datacenter,
        body: ExportResourceWrite,
        response: ExportResource,
      },
      DELETE: {
        summary: "Deletes a group, and the exports that no other group has.",
        permissions: ["mesh:write"],
        tenancy: "default-only",
        query: datacenter,
        response: struct("ExportResourceDeleted", {}),
      },
    },
  },
);

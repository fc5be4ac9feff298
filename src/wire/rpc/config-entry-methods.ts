/** Config entry RPCs. Source: Consul's config_endpoint.go. */
import { bool } from "../schema/scalars.ts";
import * as requests from "../structs/config/requests.ts";
import { ServiceConfigRequest, ServiceConfigResponse } from "../structs/service-config.ts";
import { read, requiring, write, withRestrictions } from "./method.ts";

export const configEntryApply = write("ConfigEntry.Apply", requests.ConfigEntryRequest, bool);
export const configEntryDelete = write(
  "ConfigEntry.Delete",
  requests.ConfigEntryRequest,
  requests.ConfigEntryDeleteResponse,
);
export const configEntryGet = withRestrictions(
  read("ConfigEntry.Get", requests.ConfigEntryQuery, requests.ConfigEntryResponse),
);
export const configEntryList = read(
  "ConfigEntry.List",
  requests.ConfigEntryQuery,
  requests.IndexedConfigEntries,
);
export const configEntryListAll = withRestrictions(
  read("ConfigEntry.ListAll", requests.ConfigEntryListAllRequest, requests.IndexedGenericConfigEntries),
);
export const resolveServiceConfig = requiring(
  "service:read",
  read("ConfigEntry.ResolveServiceConfig", ServiceConfigRequest, ServiceConfigResponse),
  "Name",
);

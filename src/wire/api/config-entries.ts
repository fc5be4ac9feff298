/** Config entry endpoints. */
import {
  configEntryApply,
  configEntryDelete,
  configEntryGet,
  configEntryList,
} from "../rpc/config-entry-methods.ts";
import { any, map } from "../schema/collections.ts";
import { bool } from "../schema/scalars.ts";
import { configStructs } from "../structs/config/entry.ts";
import { keylessArea, integerParameter, type UnionContent } from "./operation.ts";
import { datacenter, filter, reads } from "./parameters.ts";
import { servedBy } from "./rpc-operation.ts";

/** Omits `mesh:read`, since an explanation of a request demands every listed permission, whatever the kind. */
const commonReads = servedBy(configEntryGet).permissions.filter((one) => one !== "mesh:read");

const isLatest = "Check-and-set: applies only if the entry's `ModifyIndex` equals this value";

const entry = (description: string): UnionContent => ({
  name: "ConfigEntry",
  structs: configStructs,
  isList: false,
  description,
});

export const configEntryApi = keylessArea(
  "Config entries",
  "Cluster-wide configuration of services and proxies. `Kind` selects the type of an entry.",
  {
    "/v1/config": {
      PUT: {
        summary:
          "Creates or replaces a config entry. Field names may be in snake case, such as `connect_timeout`.",
        ...servedBy(configEntryApply),
        query: { ...datacenter, cas: integerParameter(`${isLatest}; 0 only creates.`) },
        body: entry("The config entry, including `Kind` and `Name`."),
        response: bool,
        example: `curl -X PUT http://127.0.0.1:8500/v1/config \\
  -d '{"Kind":"service-defaults","Name":"web","Protocol":"http"}'`,
      },
    },
    "/v1/config/{kind}": {
      GET: {
        summary: "Lists the config entries of a kind.",
        ...servedBy(configEntryList),
        permissions: commonReads,
        query: { ...reads, ...filter },
        response: { ...entry("A list of config entries."), isList: true },
      },
    },
    "/v1/config/{kind}/{name}": {
      GET: {
        summary:
          "Reads a config entry. The name is `mesh` for the kind `mesh`, and `global` for `proxy-defaults`.",
        ...servedBy(configEntryGet),
        permissions: commonReads,
        query: { ...reads, ...filter },
        response: entry("The config entry."),
      },
      DELETE: {
        summary: "Deletes a config entry.",
        ...servedBy(configEntryDelete),
        query: {
          ...datacenter,
          cas: integerParameter(
            `${isLatest}. The response is then \`true\` or \`false\` instead of \`{}\`.`,
            bool,
          ),
        },
        response: map(any),
      },
    },
  },
);

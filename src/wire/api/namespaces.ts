/** Namespaces. */
import { anyNamespace } from "../../domain/namespaces.ts";
import { namespaceWrite, namespaceDelete, namespaceList, namespaceServices } from "../namespaces/methods.ts";
import { Namespace, NamespacedService } from "../namespaces/structs.ts";
import { inNamespace } from "../rpc/namespaces.ts";
import { list } from "../schema/collections.ts";
import { keylessArea, flag, nothing } from "./operation.ts";
import { datacenter, reads } from "./parameters.ts";
import { rpc, parsedRpc } from "./rpc-operation.ts";

const query = {
  ...reads,
  usage: flag("Adds `Usage` for a token that has `operator:read`, or may read all of the namespace."),
};
const writing = {
  query: datacenter,
  body: Namespace,
  response: Namespace,
} as const;

export const namespaceApi = keylessArea(
  "Namespaces",
  "Separate keys, services and administrators for teams; see [Namespaces](../secure/namespaces.md).",
  {
    "/v1/namespaces": {
      GET: rpc(namespaceList, {
        summary: "Lists the namespaces in which the token has any permission.",
        query,
        response: list(Namespace),
        request: { WithUsage: "?usage" },
        reply: "Namespaces",
        permissions: [],
      }),
    },
    "/v1/namespaces/services": {
      GET: rpc(inNamespace(namespaceServices, anyNamespace), {
        summary: "Lists the services of all namespaces. A Proconsul extension.",
        tenancy: "cluster",
        query: reads,
        response: list(NamespacedService),
        reply: "Services",
      }),
    },
    "/v1/namespace": {
      PUT: parsedRpc(namespaceWrite, {
        ...writing,
        summary: "Creates a namespace, or updates the one of that name.",
      }),
    },
    "/v1/namespace/{name}": {
      GET: rpc(namespaceList, {
        summary: "Reads a namespace. Any permission in it suffices.",
        query,
        response: Namespace,
        request: { Name: "{name}", WithUsage: "?usage" },
        missing: "Missing namespace name",
        reply: ({ Namespaces }) => Namespaces?.[0] ?? null,
        absent: "Namespace not found",
        absentHasHeaders: true,
      }),
      PUT: parsedRpc(namespaceWrite, {
        ...writing,
        summary: "Replaces the fields of a namespace. An absent `Quota` stays as it is.",
      }),
      DELETE: rpc(namespaceDelete, {
        summary: "Deletes a namespace with all its contents, in the background.",
        query: datacenter,
        response: nothing,
        request: { Name: "{name}" },
        missing: "Missing namespace name",
      }),
    },
  },
);

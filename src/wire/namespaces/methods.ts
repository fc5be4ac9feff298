/** RPCs of namespaces. */
import { read, write } from "../rpc/method.ts";
import { bool } from "../schema/scalars.ts";
import { DCSpecificRequest } from "../structs/common.ts";
import {
  Namespace,
  NamespaceWriteRequest,
  NamespaceDeleteRequest,
  NamespaceQuery,
  IndexedNamespaces,
  IndexedNamespacedServices,
} from "./structs.ts";

export const namespaceWrite = write("Namespace.Write", NamespaceWriteRequest, Namespace);
export const namespaceDelete = write("Namespace.Delete", NamespaceDeleteRequest, bool);
export const namespaceList = read("Namespace.List", NamespaceQuery, IndexedNamespaces);
export const namespaceServices = read("Namespace.Services", DCSpecificRequest, IndexedNamespacedServices);

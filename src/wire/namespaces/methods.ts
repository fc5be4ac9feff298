/** RPCs of namespaces. */
import { read, write } from "../rpc/method.ts";
import { bool, str } from "../schema/scalars.ts";
import { DCSpecificRequest } from "../structs/common.ts";
import { txnWriteTraits, txnReadTraits } from "../txn/methods.ts";
import {
  Namespace,
  NamespaceWriteRequest,
  NamespaceDeleteRequest,
  NamespaceQuery,
  IndexedNamespaces,
  IndexedNamespacedServices,
  AdmissionRequest,
} from "./structs.ts";
import { serviceRead } from "../acl/row-checks.ts";
import { namedTargets } from "../rpc/writes/write-targets.ts";

export const namespaceWrite = write("Namespace.Write", {
  writes: ({ Namespace: { Name } }) => namedTargets("namespace", Name),
  addsData: "endpoint decides",
  request: NamespaceWriteRequest,
  reply: Namespace,
  access: {
    custom: { reason: "A namespace rule can replace the permission.", permissions: ["operator:write"] },
  },
  tenancy: "cluster",
  ignoresNamespace: true,
});
export const namespaceDelete = write("Namespace.Delete", {
  writes: ({ Name }) => namedTargets("namespace", Name),
  request: NamespaceDeleteRequest,
  reply: bool,
  access: { requires: "operator:write" },
  tenancy: "cluster",
  ignoresNamespace: true,
  isDeletion: true,
});
export const namespaceList = read("Namespace.List", {
  request: NamespaceQuery,
  reply: IndexedNamespaces,
  access: {
    custom: {
      reason: "Any permission within a namespace also allows reading it.",
      permissions: ["operator:read"],
    },
  },
  tenancy: "cluster",
  ignoresNamespace: true,
});
export const namespaceServices = read("Namespace.Services", {
  request: DCSpecificRequest,
  reply: IndexedNamespacedServices,
  access: { checks: serviceRead },
  tenancy: "namespace",
});

/** Replies with the reason for a refusal, or "". */
export const namespaceAdmit = read("Namespace.Admit", {
  request: AdmissionRequest,
  reply: str,
  access: { requires: [{ permission: "service:write", extent: "some" }] },
  tenancy: "namespace",
});

/** The operations name their namespaces. An older server would skip the names, but refuses the methods. */
export const txnApplyAcross = write("Txn.ApplyAcrossNamespaces", txnWriteTraits);
export const txnReadAcross = read("Txn.ReadAcrossNamespaces", txnReadTraits);

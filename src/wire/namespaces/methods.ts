/** RPCs of namespaces. */
import { read, write } from "../rpc/method.ts";
import { bool, str } from "../schema/scalars.ts";
import { DCSpecificRequest } from "../structs/common.ts";
import {
  Namespace,
  NamespaceWriteRequest,
  NamespaceDeleteRequest,
  NamespaceQuery,
  IndexedNamespaces,
  IndexedNamespacedServices,
  AdmissionRequest,
} from "./structs.ts";
import { TxnReadRequest, TxnReadResponse, TxnRequest, TxnResponse } from "../structs/txn.ts";

export const namespaceWrite = write("Namespace.Write", NamespaceWriteRequest, Namespace);
export const namespaceDelete = write("Namespace.Delete", NamespaceDeleteRequest, bool);
export const namespaceList = read("Namespace.List", NamespaceQuery, IndexedNamespaces);
export const namespaceServices = read("Namespace.Services", DCSpecificRequest, IndexedNamespacedServices);

/** Replies with the reason for a refusal, or "". */
export const namespaceAdmit = read("Namespace.Admit", AdmissionRequest, str);

/** The operations name their namespaces. An older server would skip the names, but refuses the methods. */
export const txnApplyAcross = write("Txn.ApplyAcrossNamespaces", TxnRequest, TxnResponse);
export const txnReadAcross = read("Txn.ReadAcrossNamespaces", TxnReadRequest, TxnReadResponse);

/** Follows "The" in the refusal while a server lacks these methods. */
export const crossNamespaceFeature = { noun: "transaction", name: "across namespaces" } as const;

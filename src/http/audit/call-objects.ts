/**
 * Names the objects of the RPCs whose subject is not in the URL, or only as an ID.
 *
 * A row copies names, never values. It takes the IDs of ACL objects from the reply alone, since a caller may send a
 * secret in place of one.
 */
import { kvVerb } from "../../domain/kv-verbs.ts";
import { displayText, type ByteString } from "../../lib/bytes/byte-string.ts";
import type { AuditedObject } from "../../ports/audit.ts";
import { loginObject } from "../../wire/audit/objects.ts";
import { leaseRegister } from "../../wire/leases/methods.ts";
import { mirrorWrite } from "../../wire/mirrors/methods.ts";
import { namespaceWrite, txnApplyAcross, txnReadAcross } from "../../wire/namespaces/methods.ts";
import { overrideApply, overrideApplyNode } from "../../wire/overrides/methods.ts";
import type { OverrideRequest } from "../../wire/overrides/structs.ts";
import { peeringEstablish, peeringGenerateToken } from "../../wire/peering/methods.ts";
import { claimsOf } from "../../wire/queues/acknowledgement.ts";
import { queueAdvance } from "../../wire/queues/methods.ts";
import { aclOidcCallback } from "../../wire/rpc/acl-login-methods.ts";
import * as acl from "../../wire/rpc/acl-methods.ts";
import { configEntryApply, configEntryDelete } from "../../wire/rpc/config-entry-methods.ts";
import { kvsSetHistoryRule } from "../../wire/rpc/history-methods.ts";
import { intentionApply } from "../../wire/rpc/intention-methods.ts";
import type { RpcMethod } from "../../wire/rpc/method.ts";
import * as methods from "../../wire/rpc/methods.ts";
import { preparedQueryApply } from "../../wire/rpc/prepared-query-methods.ts";
import type { AclToken } from "../../wire/structs/acl.ts";
import { nameOfEntry, type ConfigEntry } from "../../wire/structs/config/entry.ts";
import { kvsApplyBatch, txnApplyExtended, txnReadExtended } from "../../wire/txn/methods.ts";
import type { TxnOp, TxnOperations, TxnResponse } from "../../wire/txn/structs.ts";
import { targetOf } from "../mirrors/target.ts";

/** `reply` is absent before the call, and after one that failed. */
type Describe<Q, R> = (args: Q, reply: R | undefined) => Iterable<AuditedObject>;

function row<Q, R>(
  { name }: RpcMethod<Q, R>,
  describe: NoInfer<Describe<Q, R>>,
): readonly [string, Describe<unknown, unknown>] {
  return [name, describe as Describe<unknown, unknown>];
}

function keyObject(verb: string, key: ByteString): AuditedObject {
  return { verb, kind: kvVerb(verb).extent === "tree" ? "key-prefix" : "key", name: displayText(key) };
}

function opObject({ KV, Node, Service, Check }: TxnOp): AuditedObject | undefined {
  if (KV !== null) return keyObject(KV.Verb, KV.DirEnt.Key);
  if (Node !== null) return { verb: Node.Verb, kind: "node", name: Node.Node.Node, id: Node.Node.ID };
  if (Service !== null) {
    const { Service: name, ID: id } = Service.Service;
    return { verb: Service.Verb, kind: "service", name, id, node: Service.Node };
  }
  if (Check === null) return undefined;
  return { verb: Check.Verb, kind: "check", id: Check.Check.CheckID, node: Check.Check.Node };
}

function* txnObjects(
  { Ops, Branches }: TxnOperations,
  reply: Pick<TxnResponse, "Succeeded"> | undefined,
): Iterable<AuditedObject> {
  for (const [at, op] of (Ops ?? []).entries()) {
    const found = opObject(op);
    if (found === undefined) continue;
    const object = { ...found, namespace: op.Namespace };
    if (Branches === null) yield object;
    else if (at < Branches.Then) yield { ...object, branch: "if" };
    else {
      const isThen = at < Branches.Else;
      yield {
        ...object,
        branch: isThen ? "then" : "else",
        skipped: reply?.Succeeded === !isThen || undefined,
      };
    }
  }
}

function entryObjects(verb: string, entry: ConfigEntry): readonly AuditedObject[] {
  return [{ verb, kind: entry.Kind, name: nameOfEntry(entry) }];
}

function createdToken(_: unknown, token: AclToken | undefined): readonly AuditedObject[] {
  return token === undefined
    ? []
    : [{ verb: "create", kind: "token", name: token.Name, id: token.AccessorID }];
}

function overrideObjects({
  Op: verb,
  Node,
  ServiceID,
  ServiceName,
}: OverrideRequest): readonly AuditedObject[] {
  if (ServiceID === "" && ServiceName === "") return [{ verb, kind: "node", name: Node }];
  return [{ verb, kind: "service", name: ServiceName, id: ServiceID, node: Node }];
}

const writeVerb = (id: string): string => (id === "" ? "create" : "update");

const keyRows = [
  row(methods.txnApply, txnObjects),
  row(methods.txnRead, txnObjects),
  row(txnApplyExtended, txnObjects),
  row(txnReadExtended, txnObjects),
  row(txnApplyAcross, txnObjects),
  row(txnReadAcross, txnObjects),
  row(kvsApplyBatch, function* ({ Ops }) {
    for (const { Verb, Key } of Ops ?? []) yield keyObject(Verb, Key);
  }),
  row(queueAdvance, function* (request, reply) {
    if (request.Also === null) return;
    for (const [at, { Key }] of claimsOf(request).entries()) {
      const outcome = at === 0 ? reply : reply?.Also?.[at - 1];
      const isSkipped = reply !== undefined && outcome?.Status !== "done";
      yield { verb: "ack", kind: "key", name: displayText(Key), skipped: isSkipped || undefined };
    }
  }),
  row(kvsSetHistoryRule, ({ Rule }) => [
    { verb: "set-history-rule", kind: "key-prefix", name: displayText(Rule.Prefix) },
  ]),
  row(mirrorWrite, ({ Mirror }) => [
    { verb: "mirror", kind: "key-prefix", name: displayText(targetOf(Mirror)) },
  ]),
  row(methods.sessionApply, ({ Op: verb, Session }, id) => [
    { verb, kind: "session", name: Session.Name, id, node: Session.Node },
  ]),
];

const catalogRows = [
  row(methods.catalogRegister, function* ({ Node: node, Service, Check, Checks }) {
    const verb = "register";
    yield { verb, kind: "node", name: node };
    if (Service !== null) yield { verb, kind: "service", name: Service.Service, id: Service.ID, node };
    for (const check of [Check, ...(Checks ?? [])]) {
      if (check !== null) yield { verb, kind: "check", name: check.Name, id: check.CheckID, node };
    }
  }),
  row(methods.catalogDeregister, ({ Node: node, ServiceID, CheckID }) => {
    const verb = "deregister";
    if (ServiceID !== "") return [{ verb, kind: "service", id: ServiceID, node }];
    return [CheckID === "" ? { verb, kind: "node", name: node } : { verb, kind: "check", id: CheckID, node }];
  }),
  row(leaseRegister, ({ Registration: { Node, Service } }) => [
    { verb: "register", kind: "service", name: Service.Name, id: Service.ID, node: Node },
  ]),
  row(overrideApply, overrideObjects),
  row(overrideApplyNode, overrideObjects),
  row(preparedQueryApply, ({ Op, Query }) => [{ verb: Op, kind: "query", name: Query?.Name }]),
  row(namespaceWrite, ({ Namespace }) => [{ verb: "write", kind: "namespace", name: Namespace.Name }]),
];

const meshRows = [
  row(configEntryApply, ({ Entry }) => entryObjects("write", Entry)),
  row(configEntryDelete, ({ Entry }) => entryObjects("delete", Entry)),
  row(peeringGenerateToken, ({ PeerName: name }) => [{ verb: "generate-token", kind: "peering", name }]),
  row(peeringEstablish, ({ PeerName: name }) => [{ verb: "establish", kind: "peering", name }]),
  row(intentionApply, ({ Op: verb, Intention }, id) => {
    const { SourceName = "", DestinationName = "" } = Intention ?? {};
    const name = DestinationName === "" ? "" : `${SourceName} => ${DestinationName}`;
    return [{ verb, kind: "intention", name, id }];
  }),
];

const aclRows = [
  row(acl.aclBootstrap, createdToken),
  row(acl.aclLogin, (_, token) => (token === undefined ? [] : [loginObject(token)])),
  row(aclOidcCallback, (_, token) => (token === undefined ? [] : [loginObject(token)])),
  row(acl.aclTokenClone, createdToken),
  row(acl.aclTokenSet, ({ ACLToken, Create }, stored) => [
    {
      verb: Create ? "create" : writeVerb(ACLToken.AccessorID),
      kind: "token",
      name: (stored ?? ACLToken).Name,
      id: stored?.AccessorID,
    },
  ]),
  row(acl.aclTokenDelete, (_, id) => [{ verb: "delete", kind: "token", id }]),
  row(acl.aclPolicySet, ({ Policy }, stored) => [
    { verb: writeVerb(Policy.ID), kind: "policy", name: Policy.Name, id: stored?.ID },
  ]),
  row(acl.aclPolicyDelete, (_, name) => [{ verb: "delete", kind: "policy", name }]),
  row(acl.aclRoleSet, ({ Role }, stored) => [
    { verb: writeVerb(Role.ID), kind: "role", name: Role.Name, id: stored?.ID },
  ]),
  row(acl.aclRoleDelete, (_, name) => [{ verb: "delete", kind: "role", name }]),
  row(acl.aclBindingRuleSet, ({ BindingRule }, stored) => [
    { verb: writeVerb(BindingRule.ID), kind: "binding-rule", name: BindingRule.BindName, id: stored?.ID },
  ]),
  row(acl.aclAuthMethodSet, ({ AuthMethod }) => [
    { verb: "write", kind: "auth-method", name: AuthMethod.Name },
  ]),
  row(acl.aclAuthMethodDelete, ({ AuthMethodName: name }) => [{ verb: "delete", kind: "auth-method", name }]),
];

/** By method name. */
export const callObjects: ReadonlyMap<string, Describe<unknown, unknown>> = new Map([
  ...keyRows,
  ...catalogRows,
  ...meshRows,
  ...aclRows,
]);

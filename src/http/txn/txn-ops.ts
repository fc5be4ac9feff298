/**
 * Converts transaction operations from the HTTP API's format to the RPC format.
 *
 * Nodes, services and checks are written in full, as in a registration. Unknown fields are rejected. Source: Consul's
 * api/txn.go and txn_endpoint.go.
 */
import * as codes from "../../domain/errors/codes.ts";
import { defaultTxnOpsMax } from "../../domain/kv-limits.ts";
import { DecodeError } from "../../lib/errors.ts";
import { quoteGoBytes } from "../../lib/go/quote.ts";
import { registrationProblem } from "../../wire/definitions/input-rules.ts";
import { jsonMismatch, type Infer, type JsonObject, type JsonValue } from "../../wire/schema/codec.ts";
import { asObject, isJsonArray } from "../../wire/schema/collections.ts";
import { HealthCheckDefinition } from "../../wire/definitions/check.ts";
import { HealthCheck, Node } from "../../wire/structs/catalog.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import {
  ApiTxnOp,
  ConditionalTxn,
  KVTxnOp,
  TxnCheckOp,
  TxnNodeOp,
  TxnOp,
  TxnServiceOp,
  type TxnOperations,
} from "../../wire/txn/structs.ts";
import { assertKnownFields, type KnownFields } from "../known-fields.ts";
import { checkKeyName } from "../kv/kv-params.ts";
import { HttpError } from "../types.ts";
import { encodeCounter } from "../../domain/counter-value.ts";
import { extractNamespace } from "../namespaces/tenancy.ts";
import { kvVerb } from "../../domain/kv-verbs.ts";
import { ItemCopy } from "../../wire/queues/item-copy.ts";
import { withRestoredItem } from "../queues/item-copies.ts";

/** Agent settings that the conversion needs. */
export interface TxnSettings {
  readonly datacenter: string;
  readonly kvValueBytesMax: number;
  readonly txnOpsMax?: number;
  readonly rejectsPaddedKeys?: boolean;
}

/** Fields that are accepted and ignored in any object. */
const ignored = ["Namespace", "Partition", "PeerName", "Locality"] as const;
const opFields: KnownFields = {
  names: ApiTxnOp.fieldNames,
  inside: {
    KV: { names: [...KVTxnOp.fieldNames, ...ignored], inside: { Item: { names: ItemCopy.fieldNames } } },
    Node: {
      names: TxnNodeOp.fieldNames,
      inside: { Node: { names: [...Node.fieldNames, ...ignored] } },
    },
    Service: {
      names: TxnServiceOp.fieldNames,
      inside: { Service: { names: [...NodeService.fieldNames, ...ignored, "ContentHash", "Datacenter"] } },
    },
    Check: {
      names: TxnCheckOp.fieldNames,
      inside: { Check: { names: [...HealthCheck.fieldNames, ...ignored] } },
    },
  },
};

const branchNames = ConditionalTxn.fieldNames;

type Op<Kind extends "Node" | "Service" | "Check"> = NonNullable<TxnOp[Kind]>;

/** Parses a list of operations, or an object with branches. Throws `DecodeError` or `HttpError`. */
export function parseTxn(body: JsonValue, settings: TxnSettings): TxnOperations {
  const isObject = typeof body === "object" && body !== null && !isJsonArray(body);
  const lists = isObject ? branchNames.map((name) => member(body, name)) : [];
  if (lists.every((ops) => ops === null)) return { Ops: txnOps(body, settings), Branches: null };
  assertKnownFields(body, { names: branchNames });
  const [conditions = [], onSuccess = [], onFailure = []] = lists.map((ops) => txnOps(ops, settings));
  const Ops = [...conditions, ...onSuccess, ...onFailure];
  checkOpCount(Ops, settings);
  return { Ops, Branches: { Then: conditions.length, Else: conditions.length + onSuccess.length } };
}

/** Skips empty operations. */
export function txnOps(body: JsonValue, settings: TxnSettings): readonly TxnOp[] {
  if (body === null) return [];
  if (!isJsonArray(body)) throw jsonMismatch(body, "", "api.TxnOps");
  checkOpCount(body, settings);
  const ops: TxnOp[] = [];
  for (const item of body) {
    if (item === null) continue;
    const given = asObject(item, "", "api.TxnOp");
    const Namespace = extractNamespace(given);
    assertKnownFields(given, opFields);
    const op = txnOp(given, settings);
    if (op !== undefined) ops.push(Namespace === "" ? op : { ...op, Namespace });
  }
  return ops;
}

/** Throws `HttpError` 413 if a list of a transaction is too long. */
export function checkOpCount(
  { length }: readonly unknown[],
  { txnOpsMax = defaultTxnOpsMax }: TxnSettings,
): void {
  if (length > txnOpsMax) {
    throw new HttpError(
      codes.tooManyOperations.status,
      `${codes.tooManyOperations.text} (${length} > ${txnOpsMax})`,
    );
  }
}

/** The first field that is set determines the operation's type. */
function txnOp(given: JsonObject, settings: TxnSettings): TxnOp | undefined {
  const { KV, Node: node, Service, Check } = ApiTxnOp.fromJson(given, "", "input");
  // A literal, because `make` costs as much as decoding the operation.
  if (KV !== null) {
    return { Intention: null, KV: kvOp(KV, settings), Node: null, Service: null, Check: null, Session: null };
  }
  if (node !== null) return TxnOp.make({ Node: nodeOp(node, settings) });
  if (Service !== null) return TxnOp.make({ Service: serviceOp(Service) });
  if (Check === null) return undefined;
  const definition = member(member(member(given, "Check"), "Check"), "Definition");
  return TxnOp.make({ Check: checkOp(Check, definition) });
}

function kvOp(
  { Verb, Key, Value, Flags, Index, Session, TTL, Delay, Delta, Compare, Item }: Infer<typeof KVTxnOp>,
  settings: TxnSettings,
): NonNullable<TxnOp["KV"]> {
  checkKvOp({ Verb, Key, Value }, settings);
  const size = Value?.length ?? 0;
  if (Verb === "add" ? !Number.isSafeInteger(Delta) || size > 0 : Delta !== null) {
    throw new DecodeError(
      'only the verb "add" takes a Delta: an integer of at most 53 bits, in place of a Value',
    );
  }
  const DirEnt = {
    LockIndex: 0,
    Key,
    Flags,
    Value: Delta === null ? Value : encodeCounter(BigInt(Delta)),
    Session,
    CreateIndex: 0,
    ModifyIndex: Index,
    ExpiresAt: 0,
  };
  return { Verb, DirEnt: withRestoredItem(DirEnt, Verb, Item), TTL, Compare, IndexOffset: 0, Delay };
}

/** Throws `HttpError` for a name or a size that the agent refuses. */
export function checkKvOp(
  { Verb, Key, Value }: Pick<Infer<typeof KVTxnOp>, "Verb" | "Key" | "Value">,
  settings: TxnSettings,
): void {
  const { kvValueBytesMax } = settings;
  if (kvVerb(Verb).effect === "store") checkKeyName(Key, settings);
  const size = Value?.length ?? 0;
  if (size > kvValueBytesMax) {
    const text = `${codes.valueTooLarge.text} ${quoteGoBytes(Key)} is too large (${size} > ${kvValueBytesMax} bytes)`;
    throw new HttpError(413, text);
  }
}

function nodeOp({ Verb, Node: node }: Op<"Node">, { datacenter }: TxnSettings): Op<"Node"> {
  const Datacenter = node.Datacenter === "" ? datacenter : node.Datacenter;
  return { Verb, Node: { ...node, Datacenter, CreateIndex: 0 } };
}

function serviceOp({ Verb, Node: node, Service: service }: Op<"Service">): Op<"Service"> {
  // A stored service that breaks these rules must stay readable and removable.
  const problem = Verb === "set" || Verb === "cas" ? registrationProblem(service) : undefined;
  if (problem !== undefined) throw new DecodeError(`Service.${problem}`);
  // Weights default to 1.
  const weights = service.Weights ?? { Passing: 0, Warning: 0 };
  const Weights = weights.Passing === 0 && weights.Warning === 0 ? { Passing: 1, Warning: 1 } : weights;
  return { Verb, Node: node, Service: { ...service, Weights, CreateIndex: 0 } };
}

function checkOp({ Verb, Check: check }: Op<"Check">, definition: JsonValue): Op<"Check"> {
  const Definition = HealthCheckDefinition.fromJson(
    definition === null ? {} : withDurations(definition),
    "",
    "input",
  );
  return { Verb, Check: { ...check, Definition, CreateIndex: 0 } };
}

/** Some clients send `IntervalDuration` and similar fields, which take precedence over the short names. */
function withDurations(definition: JsonValue): JsonObject {
  const result: Record<string, JsonValue> = {};
  const longer: [string, JsonValue][] = [];
  for (const [name, value] of Object.entries(
    asObject(definition, "Definition", "api.HealthCheckDefinition"),
  )) {
    if (!name.endsWith("Duration")) result[name] = value;
    else if (value !== null) longer.push([name.slice(0, -"Duration".length), value]);
  }
  return { ...result, ...Object.fromEntries(longer) };
}

/** Looks up a field by exact name, then case-insensitively. */
function member(of: JsonValue, name: string): JsonValue {
  const object = asObject(of, "", "api.TxnOp");
  if (Object.hasOwn(object, name)) return object[name] ?? null;
  for (const given in object) {
    if (given.length === name.length && given.toLowerCase() === name.toLowerCase()) {
      return object[given] ?? null;
    }
  }
  return null;
}

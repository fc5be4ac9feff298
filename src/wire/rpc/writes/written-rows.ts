/**
 * Names the rows of config entry and catalog writes, so that a later write can cancel an abandoned one. See
 * docs/internals/write-order.md.
 */
import { foldNamespace } from "../../../domain/namespaces.ts";
import type { LeaseRegistration } from "../../leases/structs.ts";
import type { DeregisterRequest, HealthCheck, RegisterRequest } from "../../structs/catalog.ts";
import { nameOfEntry, type ConfigEntry } from "../../structs/config/entry.ts";
import type { IntentionRequest } from "../../structs/intention.ts";
import type { TxnOp, TxnRequest } from "../../txn/structs.ts";
import type { WrittenRow } from "../method.ts";

interface NodeName {
  readonly Datacenter: string;
  readonly Node: string;
  readonly PeerName?: string | undefined;
}

/** Config entries are global, so the datacenter of a request does not count. */
export function entryOwner(kind: string, namespace: string, name: string): string {
  return `${kind}/${namespace}/${name.toLowerCase()}`;
}

/** An entry's `Namespace` is empty, the wildcard, or a mark of its references. */
export function entryRows({ Entry }: { readonly Entry: ConfigEntry }, namespace: string): WrittenRow[] {
  const name = Entry.Kind === "proxy-defaults" ? "global" : nameOfEntry(Entry);
  return [{ owner: entryOwner(Entry.Kind, Entry.Namespace === "*" ? "*" : namespace, name) }];
}

/** An intention is a part of its destination's entry. A deletion by ID names no entry. */
export function intentionRows({ Intention: given }: IntentionRequest, namespace: string): WrittenRow[] {
  if (given === null) return [];
  const rows: WrittenRow[] = given.ID === "" ? [] : [{ owner: `intention ${given.ID.toLowerCase()}` }];
  if (given.DestinationName === "") return rows;

  const destinationNamespace = foldNamespace(given.DestinationNS || namespace);
  const owner = entryOwner("service-intentions", destinationNamespace, given.DestinationName);
  return [...rows, { owner, part: `${foldNamespace(given.SourceNS || namespace)}/${given.SourceName}` }];
}

function nodeOwner({ Datacenter, Node, PeerName = "" }: NodeName): string {
  return `node ${Datacenter}/${PeerName}/${Node}`.toLowerCase();
}

function partOf(kind: "service" | "check", namespace: string, id: string): string {
  return `${kind} ${namespace}/${id.toLowerCase()}`;
}

function checkPart({ CheckID, Name }: HealthCheck, namespace: string): string {
  return partOf("check", namespace, CheckID || Name);
}

/** Each registration repeats its node's fields, so those of different services compete only if these differ. */
export function registrationRows(request: RegisterRequest, namespace: string): WrittenRow[] {
  const { ID, Address, TaggedAddresses, NodeMeta, Locality, Service, Check, Checks } = request;
  const owner = nodeOwner(request);
  const rows: WrittenRow[] = [];
  if (Service !== null) {
    rows.push({ owner, part: partOf("service", namespace, Service.ID || Service.Service) });
  }
  for (const check of [Check, ...(Checks ?? [])]) {
    if (check !== null) rows.push({ owner, part: checkPart(check, namespace) });
  }
  if (rows.length === 0) rows.push({ owner, part: "node alone" });
  if (request.SkipNodeUpdate) return rows;

  const value = JSON.stringify([ID, Address, sortedPairs(TaggedAddresses), sortedPairs(NodeMeta), Locality]);
  return [...rows, { owner, part: "node", value }];
}

function sortedPairs(map: Readonly<Record<string, string>> | null): [string, string][] {
  return Object.entries(map ?? {}).sort(([one], [other]) => (one < other ? -1 : 1));
}

export function deregistrationRows(request: DeregisterRequest, namespace: string): WrittenRow[] {
  const { ServiceID, CheckID } = request;
  const owner = nodeOwner(request);
  if (ServiceID !== "") return [{ owner, part: partOf("service", namespace, ServiceID) }];
  return [CheckID === "" ? { owner } : { owner, part: partOf("check", namespace, CheckID) }];
}

/** Lists no keys. */
export function txnRows({ Datacenter, Ops }: TxnRequest, namespace: string): WrittenRow[] {
  const rows: WrittenRow[] = [];
  for (const op of Ops ?? []) {
    if ((op.Node ?? op.Service ?? op.Check)?.Verb === "get") continue;
    const row = operationRow(op, Datacenter, foldNamespace(op.Namespace || namespace));
    if (row !== undefined) rows.push(row);
  }
  return rows;
}

function operationRow(
  { Node, Service, Check }: TxnOp,
  Datacenter: string,
  namespace: string,
): WrittenRow | undefined {
  if (Node !== null) {
    const owner = nodeOwner({ Datacenter, Node: Node.Node.Node });
    return Node.Verb.startsWith("delete") ? { owner } : { owner, part: "node" };
  }
  if (Service !== null) {
    const part = partOf("service", namespace, Service.Service.ID || Service.Service.Service);
    return { owner: nodeOwner({ Datacenter, Node: Service.Node }), part };
  }
  if (Check === null) return undefined;
  return {
    owner: nodeOwner({ Datacenter, Node: Check.Check.Node }),
    part: checkPart(Check.Check, namespace),
  };
}

/** A lease's ID is the node's name, a slash and the service's ID. */
export function leaseRows(
  { Datacenter, ID }: { readonly Datacenter: string; readonly ID: string },
  namespace: string,
): WrittenRow[] {
  const [Node = "", ...rest] = ID.split("/");
  return [{ owner: nodeOwner({ Datacenter, Node }), part: partOf("service", namespace, rest.join("/")) }];
}

export function leaseRegistrationRows(
  { Datacenter, Registration }: { readonly Datacenter: string; readonly Registration: LeaseRegistration },
  namespace: string,
): WrittenRow[] {
  const { Node, Service } = Registration;
  return leaseRows({ Datacenter, ID: `${Node}/${Service.ID || Service.Name}` }, namespace);
}

/** Edits an ingress-gateway config entry. Unknown fields are preserved. */
import { foldNamespace } from "../../domain/namespaces.ts";
import { ClientUseError } from "../http/errors.ts";
import { numberField, textField, toList, toRecord, type JsonRecord } from "../json/shape.ts";

/** A service of the gateway's own namespace, and the listener that serves it. */
export interface IngressService {
  readonly name: string;
  readonly hosts: readonly string[];
  readonly port: number;
  readonly protocol: string;
}

const recordsOf = (record: JsonRecord, field: string): readonly JsonRecord[] =>
  toList(record[field], field).map((row) => toRecord(row, field));

/**
 * Returns the entry with the service last on its listener, which is added if absent. A service that is already there
 * keeps all settings but its hosts. Throws `ClientUseError` if the listener has another protocol.
 */
export function withIngressService(entry: JsonRecord, service: IngressService): JsonRecord {
  const { port, protocol } = service;
  const listeners = recordsOf(entry, "Listeners");
  const at = listeners.findIndex((one) => numberField(one, "Port") === port);
  const listener = listeners[at] ?? { Port: port, Protocol: protocol };

  const existing = textField(listener, "Protocol");
  if (foldProtocol(existing) !== foldProtocol(protocol)) {
    throw new ClientUseError(
      `the listener on port ${port} has the protocol "${existing}", not "${protocol}"`,
    );
  }

  const Services = withService(recordsOf(listener, "Services"), service, textField(entry, "Namespace"));
  const next = { ...listener, Services };
  return { ...entry, Listeners: at < 0 ? [...listeners, next] : listeners.with(at, next) };
}

/** Normalizes a protocol as the servers do. */
function foldProtocol(protocol: string): string {
  return protocol.toLowerCase() || "tcp";
}

/** A row without a namespace is in the gateway's. */
function withService(
  rows: readonly JsonRecord[],
  { name, hosts }: IngressService,
  gatewayNamespace: string,
): readonly JsonRecord[] {
  const known = rows.find(
    (row) =>
      textField(row, "Name") === name &&
      foldNamespace(textField(row, "Namespace") || gatewayNamespace) === foldNamespace(gatewayNamespace),
  );
  const { Hosts: _hosts, Namespace: _namespace, ...settings } = known ?? {};
  const next = { ...settings, Name: name, ...(hosts.length > 0 && { Hosts: hosts }) };
  return [...rows.filter((row) => row !== known), next];
}

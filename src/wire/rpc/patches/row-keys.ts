/** Names the rows of long lists across their changes. */
import type { ServiceNode } from "../../definitions/service-node.ts";
import type { CheckServiceNode, HealthCheck } from "../../structs/catalog.ts";
import type { MapEntry } from "./reply-list.ts";
import { keyPart } from "../../../lib/text/key-part.ts";

interface Namespaced {
  readonly Namespace?: string | undefined;
}

const within = (row: Namespaced | null, name: string): string =>
  row?.Namespace === undefined ? name : `${row.Namespace}\0${name}`;

export const mapKey = ([key]: MapEntry): string => key;
export const nodeKey = ({ Node }: { readonly Node: string }): string => Node;
export const idKey = (row: Namespaced & { readonly ID: string }): string => within(row, row.ID);
export const entryKey = (row: Namespaced & { readonly Key: string }): string => within(row, row.Key);
export const checkKey = (row: HealthCheck): string => within(row, `${keyPart(row.Node)}\0${row.CheckID}`);
export const serviceNodeKey = (row: ServiceNode): string =>
  within(row, `${keyPart(row.Node)}\0${row.ServiceID}`);
export const instanceKey = ({ Node, Service }: CheckServiceNode): string =>
  within(Service, `${keyPart(Node?.Node ?? "")}\0${Service?.ID ?? ""}`);

/** Namespaces. Their rows are decoded with the servers' own struct, so that an update writes back all that it read. */
import { Namespace, NamespacedService, NamespaceQuota } from "../../wire/namespaces/structs.ts";
import type { JsonValue, Codec } from "../../wire/schema/codec.ts";
import { list } from "../../wire/schema/collections.ts";
import { fromJsonValue } from "../../wire/schema/struct.ts";
import { call } from "../http/api.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import type { Reader } from "../json/reader.ts";

export type NamespaceRow = Namespace;
export const emptyNamespace = Namespace.zero;
export const noQuota = NamespaceQuota.zero;

/** Returns the row in the shape of the HTTP API. */
export function namespaceJson(row: Namespace): unknown {
  return JSON.parse(Namespace.json(row));
}

function readerOf<T>(codec: Codec<T>): Reader<T> {
  return (value) => fromJsonValue(codec, value as JsonValue, "stored");
}

export function readNamespace(
  client: HttpClient,
  name: string,
  { usage, ...options }: ReadOptions & { readonly usage?: boolean } = {},
): Promise<Namespace> {
  return call(client, "GET /v1/namespace/{name}", {
    ...options,
    name,
    query: { usage },
    to: readerOf(Namespace),
  });
}

export async function readNamespaces(
  client: HttpClient,
  { usage, ...options }: ReadOptions & { readonly usage?: boolean },
): Promise<readonly Namespace[]> {
  return (
    (await call(client, "GET /v1/namespaces", {
      ...options,
      query: { usage },
      to: readerOf(list(Namespace)),
    })) ?? []
  );
}

/** Creates or replaces a namespace. */
export function writeNamespace(client: HttpClient, row: Namespace): Promise<Namespace> {
  return call(client, "PUT /v1/namespace", {
    json: namespaceJson(row),
    to: readerOf(Namespace),
  });
}

export async function readNamespacedServices(
  client: HttpClient,
  options: ReadOptions,
): Promise<readonly (typeof NamespacedService.zero)[]> {
  return (
    (await call(client, "GET /v1/namespaces/services", {
      ...options,
      to: readerOf(list(NamespacedService)),
    })) ?? []
  );
}

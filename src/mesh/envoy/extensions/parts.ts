/** Types and helpers shared by Envoy extensions. */
import { type NameInNamespace, qualify } from "../../../domain/qualified-name.ts";
import { DecodeError } from "../../../lib/errors.ts";
import type { EnvoyExtension } from "../../../wire/definitions/proxy.ts";
import { withFilters } from "../filter-chains.ts";
import { publicListener } from "../names.ts";
import type { Message, Parts } from "../proto.ts";
import type { Receiver } from "../receiver.ts";
import { textOf } from "../escape-hatch.ts";

/** Proxy context available to extensions. */
export interface ExtensionScope {
  readonly isApiGateway?: boolean;
  /** Protocol of the local service. */
  readonly protocol: string;
  /** The proxy's namespace, in which services without one are found. */
  readonly namespace: string;
  readonly receiver: Receiver;
  readonly upstreams: readonly UpstreamNames[];
}

/** Names of an upstream's Envoy resources. */
export interface UpstreamNames {
  readonly service: string;
  /** Name of its listener and route configuration. */
  readonly id: string;
  readonly clusters: readonly string[];
}

/** Applies an extension. Throws `DecodeError` on failure. */
export type Extend = (parts: Parts, extension: EnvoyExtension, scope: ExtensionScope) => Parts;

export type Direction = "inbound" | "outbound";

/** Returns a listener's direction; `undefined` for exposed path listeners. */
export function directionOf(listener: Message): Direction | undefined {
  if (textOf(listener).startsWith(`${publicListener}:`)) return "inbound";
  return listener["trafficDirection"] === "INBOUND" ? undefined : "outbound";
}

/** Changes the filters of all listeners of one direction. */
export function changeFilters(
  parts: Parts,
  direction: string,
  change: (filters: readonly Message[]) => readonly Message[],
): Parts {
  const listener = parts.listener.map((one) =>
    directionOf(one) === direction ? withFilters(one, change) : one,
  );
  return { ...parts, listener };
}

/** Returns the first cluster of the upstream for a service. */
export function clusterOfService(
  { Name, Namespace }: NameInNamespace,
  { upstreams, namespace }: ExtensionScope,
): string {
  const name = qualify(Namespace || namespace, Name);
  const cluster = upstreams.find((upstream) => upstream.service === name)?.clusters[0];
  if (cluster === undefined) throw new DecodeError(`no upstream matches ${JSON.stringify(name)}`);
  return cluster;
}

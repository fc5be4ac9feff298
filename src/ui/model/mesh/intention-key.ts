/** Resolves the relative names of a connection for requests. */
import type { Endpoints } from "./intentions.ts";
import { resolveName } from "./relative-names.ts";

/** Identifies an intention on any page. Both namespaces are spelled out. */
export interface IntentionKey {
  readonly SourcePeer: string;
  readonly SourceNS: string;
  readonly SourceName: string;
  readonly DestinationNS: string;
  readonly DestinationName: string;
}

export function intentionKeyOf(
  { source, destination, peer = "" }: Endpoints,
  pageNamespace: string,
): IntentionKey {
  const [SourceNS, SourceName] = resolveName(peer === "" ? pageNamespace : "", source);
  const [DestinationNS, DestinationName] = resolveName(pageNamespace, destination);
  return { SourcePeer: peer, SourceNS, SourceName, DestinationNS, DestinationName };
}

/** Returns the parameters of `/v1/connect/intentions/exact`. */
export function exactNamesOf(key: IntentionKey): Omit<Endpoints, "peer"> {
  return {
    source: `${key.SourcePeer && `peer:${key.SourcePeer}/`}${key.SourceNS}/${key.SourceName}`,
    destination: `${key.DestinationNS}/${key.DestinationName}`,
  };
}

/** The routes that take names split them at each slash, so they cannot address such an intention. */
export const hasSlash = (key: IntentionKey): boolean => (key.SourceName + key.DestinationName).includes("/");

/** Reads a typed `default/team/web` as the API does: partition, namespace and name. */
export function withoutPartition(typed: string): string {
  return typed.replace(/^default\/(?=[^/]+\/)/u, "");
}

/** Versions xDS resources by content hash. */
import { createHash } from "node:crypto";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import type { SharedAssignments } from "../../mesh/envoy/endpoints.ts";
import type { EnvoyResources, ProtoJson, ResourceKind } from "../../mesh/envoy/resources.ts";
import type { Resources } from "./session.ts";
import type { Resource } from "./subscription.ts";

/** Encodes an Envoy API message, given its type name and proto-JSON. Throws `DecodeError`. */
export type EncodeMessage = (name: string, json: string) => Uint8Array;

/** Work that the streams of one agent share, by object identity. */
export interface SharedResources {
  readonly assignments: SharedAssignments;
  /** A resource of many proxies is one object, so it is hashed once. */
  readonly versioned: WeakMap<object, SizedResource>;
  /** Encoded endpoint resources, which many proxies receive at the same time. */
  readonly encoded: WeakMap<Resource, Uint8Array>;
  /** Reports a change in the size of a stream's resources to the agent's budget. */
  charge(bytes: number): void;
}

interface SizedResource extends Resource {
  /** Estimated from its JSON. */
  readonly bytes: number;
}

/** Attaches a version to each resource, and sums their sizes. A shared resource counts for each stream. */
export function versioned(
  made: EnvoyResources,
  shared: SharedResources,
): { readonly resources: Resources; readonly bytes: number } {
  let bytes = 0;
  const resource = (value: ProtoJson): Resource => {
    const sized =
      typeof value === "object" && value !== null
        ? getOrCreate(shared.versioned, value, () => hashed(value))
        : hashed(value);
    bytes += sized.bytes;
    return sized;
  };
  const of = (kind: ResourceKind): ReadonlyMap<string, Resource> =>
    new Map([...made[kind]].map(([name, value]) => [name, resource(value)]));
  const resources = {
    cluster: of("cluster"),
    endpoint: of("endpoint"),
    listener: of("listener"),
    route: of("route"),
    secret: of("secret"),
  };
  return { resources, bytes };
}

function hashed(value: ProtoJson): SizedResource {
  const text = JSON.stringify(value);
  // 128 bits are enough to avoid collisions; proxies store and send a version for each resource.
  const version = createHash("sha256").update(text).digest("hex").slice(0, 32);
  return {
    version,
    bytes: text.length,
    // Not cached: it is read once or twice, and would dominate the memory of an idle stream.
    get json() {
      return JSON.stringify(value);
    },
  };
}

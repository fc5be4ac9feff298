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
  readonly versioned: WeakMap<object, Resource>;
  /** Encoded endpoint resources, which many proxies receive at the same time. */
  readonly encoded: WeakMap<Resource, Uint8Array>;
}

/** Attaches a version to each resource. */
export function versioned(made: EnvoyResources, shared: SharedResources): Resources {
  const resource = (value: ProtoJson): Resource =>
    typeof value === "object" && value !== null
      ? getOrCreate(shared.versioned, value, () => hashed(value))
      : hashed(value);
  const of = (kind: ResourceKind): ReadonlyMap<string, Resource> =>
    new Map([...made[kind]].map(([name, value]) => [name, resource(value)]));
  return {
    cluster: of("cluster"),
    endpoint: of("endpoint"),
    listener: of("listener"),
    route: of("route"),
    secret: of("secret"),
  };
}

function hashed(value: ProtoJson): Resource {
  // 128 bits are enough to avoid collisions; proxies store and send a version for each resource.
  const version = createHash("sha256").update(JSON.stringify(value)).digest("hex").slice(0, 32);
  return {
    version,
    // Not cached: it is read once or twice, and would dominate the memory of an idle stream.
    get json() {
      return JSON.stringify(value);
    },
  };
}

/** Versions xDS resources by content hash. */
import { createHash, type Hash } from "node:crypto";
import { SharedWork } from "../../lib/async/shared-work.ts";
import { completeWork, stepsPerYield, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { buildParts } from "../../mesh/build-pace.ts";
import { protoMessage } from "../../wire/protobuf/message.ts";
import { protoBytes } from "../../wire/protobuf/fields.ts";
import { decodeProblem } from "../../lib/errors.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import { type SharedAssignments, LongAssignment } from "../../mesh/envoy/endpoints.ts";
import {
  type EnvoyResources,
  type ProtoJson,
  type ResourceKind,
  resourceTypes,
} from "../../mesh/envoy/resources.ts";
import type { Resources } from "./session.ts";
import type { Resource } from "./subscription.ts";

/** Encodes an Envoy API message, given its type name and proto-JSON. Throws `DecodeError`. */
export type EncodeMessage = (name: string, json: string) => Uint8Array;

/** Work that the streams of one agent share, by object identity. */
export interface SharedResources {
  readonly assignments: SharedAssignments;
  /** A resource of many proxies is one object, so it is hashed once. */
  readonly versioned: WeakMap<object, SizedResource | SharedWork<SizedResource>>;
  /** Encoded endpoint resources, which many proxies receive at the same time. */
  readonly encoded: WeakMap<Resource, Uint8Array>;
  /** Reports a change in the size of a stream's resources to the agent's budget. */
  charge(bytes: number): void;
}

interface SizedResource extends Resource {
  /** Estimated from its JSON. */
  readonly bytes: number;
}

export interface Versioned {
  readonly resources: Resources;
  readonly bytes: number;
}

/**
 * Attaches a version to each resource, and sums their sizes. A shared resource counts for each stream. Pauses only for
 * many resources, and for long load assignments, which it also encodes.
 */
export function* versioned(made: EnvoyResources, deps: VersionDeps): SlicedWork<Versioned> {
  const { shared } = deps;
  for (const value of made.endpoint.values()) {
    if (!(value instanceof LongAssignment)) continue;
    const known = getOrCreate(shared.versioned, value, () => new SharedWork(prepareLong(value, deps)));
    if (known instanceof SharedWork && known.now === undefined) yield* known.remaining();
  }
  return yield* withVersions(made, shared);
}

interface VersionDeps {
  readonly shared: SharedResources;
  readonly encode: EncodeMessage;
}

function* withVersions(made: EnvoyResources, shared: SharedResources): SlicedWork<Versioned> {
  let bytes = 0;
  const resource = (value: ProtoJson): Resource => {
    const known =
      typeof value === "object" && value !== null
        ? getOrCreate(shared.versioned, value, () => hashed(value))
        : hashed(value);
    const sized = known instanceof SharedWork ? completeWork(known.join()) : known;
    bytes += sized.bytes;
    return sized;
  };
  const of = (kind: ResourceKind): SlicedWork<(readonly [string, Resource])[]> =>
    buildParts(made[kind], ([name, value]) => [name, resource(value)] as const);
  const resources = {
    cluster: new Map(yield* of("cluster")),
    endpoint: new Map(yield* of("endpoint")),
    listener: new Map(yield* of("listener")),
    route: new Map(yield* of("route")),
    secret: new Map(yield* of("secret")),
  };
  return { resources, bytes };
}

function hashed(value: ProtoJson): SizedResource {
  const text = JSON.stringify(value);
  return resourceOf(value, createHash("sha256").update(text), text.length);
}

const localityType = "envoy.config.endpoint.v3.LocalityLbEndpoints";
/** The field `endpoints` of a `ClusterLoadAssignment`, with one encoded locality. */
const Localities = protoMessage({ locality: [2, protoBytes] });

/**
 * Hashes and encodes a load assignment in pieces, to the same version and bytes as in one. Protobuf concatenates the
 * repeated fields of concatenated messages.
 */
function* prepareLong(
  assignment: LongAssignment,
  { shared, encode }: VersionDeps,
): SlicedWork<SizedResource> {
  const { clusterName, policy } = assignment;
  const all = yield* LongAssignment.lbEndpointsOf(assignment);

  const hash = createHash("sha256");
  let length = 0;
  const write = (text: string): void => {
    hash.update(text);
    length += text.length;
  };

  const pieces: Uint8Array[] = [];
  write(`{"clusterName":${JSON.stringify(clusterName)},"endpoints":[{"lbEndpoints":[`);
  for (let at = 0; at < all.length; at += stepsPerYield) {
    const items = JSON.stringify(all.slice(at, at + stepsPerYield)).slice(1, -1);
    write(at === 0 ? items : `,${items}`);
    decodeProblem(() => pieces.push(encode(localityType, `{"lbEndpoints":[${items}]}`)));
    yield;
  }
  write(policy === undefined ? "]}]}" : `]}],"policy":${JSON.stringify(policy)}}`);
  const resource = resourceOf(assignment, hash, length);

  // Without bytes, the stream encodes the resource itself, and logs why that fails.
  if (pieces.length > 0 && pieces.length === Math.ceil(all.length / stepsPerYield)) {
    const head = encode(resourceTypes.endpoint, JSON.stringify({ clusterName }));
    const tail = encode(resourceTypes.endpoint, JSON.stringify({ clusterName, policy })).subarray(
      head.length,
    );
    shared.encoded.set(
      resource,
      Buffer.concat([head, Localities.encode({ locality: Buffer.concat(pieces) }), tail]),
    );
  }
  return resource;
}

function resourceOf(value: ProtoJson, hash: Hash, bytes: number): SizedResource {
  return {
    // 128 bits are enough to avoid collisions; proxies store and send a version for each resource.
    version: hash.digest("hex").slice(0, 32),
    bytes,
    value,
  };
}

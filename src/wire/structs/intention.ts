/**
 * Individual intentions as clients see them: one per source of a `service-intentions` entry. Source: Consul's
 * structs/intention.go.
 */
import type { Codec, Infer } from "../schema/codec.ts";
import { list, map, ptr } from "../schema/collections.ts";
import { bareName, bool, bytes, int, str } from "../schema/scalars.ts";
import { added, field, sparse, struct } from "../schema/struct.ts";
import { exactTime } from "../schema/time.ts";
import { queryMeta, queryOptions, raftIndex, ServiceName } from "./common.ts";
import { IntentionJWTRequirement, IntentionPermission, SourceIntention } from "./config/intentions.ts";
import { features } from "../gossip/features.ts";

/** Marks a server-computed field. It is ignored in JSON input, since clients send back what they read. */
function serverComputed<T>(codec: Codec<T | null>): Codec<T | null> {
  return { ...codec, fromJson: () => null };
}

const hidden = { omitEmptyJson: true, selectable: false } as const;

export const Intention = struct("Intention", {
  /** Set on legacy intentions. */
  CreatedAt: field(serverComputed(exactTime), hidden),
  UpdatedAt: field(serverComputed(exactTime), hidden),
  ...sparse({ ID: str, Description: str }),
  SourceNS: str,
  SourceName: bareName,
  DestinationNS: str,
  DestinationName: bareName,
  ...sparse({
    SourcePartition: str,
    DestinationPartition: str,
    SourcePeer: str,
    SourceSamenessGroup: str,
  }),
  SourceType: str,
  /** `allow` or `deny`; "" if `Permissions` is set. */
  Action: field(str, { omitEmptyJson: true }),
  Permissions: field(list(IntentionPermission), hidden),
  JWT: field(ptr(IntentionJWTRequirement), hidden),
  Meta: field(map(str), { omitEmptyJson: true }),
  /** The matching intention with the highest precedence applies. */
  Precedence: int,
  Hash: field(serverComputed(bytes), hidden),
  ...raftIndex,
});
export type Intention = Infer<typeof Intention>;

/** Has either `Intention`, from a client, or `Mutation`, which a Consul leader derives from it for the log. */
export const IntentionRequest = struct("IntentionRequest", {
  Datacenter: str,
  /** `create`, `update`, `upsert`, `delete`; in the log also `delete-all`. */
  Op: str,
  Intention: ptr(Intention),
  /** Set if the intention names a namespace, to keep it from servers that would apply it to the default one. */
  Namespaces: field(bool, added("proconsul", features.namespaces.level)),
  Mutation: ptr(
    struct("IntentionMutation", {
      ID: str,
      Destination: ServiceName,
      Source: ServiceName,
      Value: ptr(SourceIntention),
    }),
  ),
  Token: str,
});
export type IntentionRequest = Infer<typeof IntentionRequest>;
export type IntentionMutation = NonNullable<IntentionRequest["Mutation"]>;

const IntentionMatchEntry = struct("IntentionMatchEntry", { Partition: str, Namespace: str, Name: str });

export type IntentionSide = "source" | "destination";

const names = {
  SourceNS: str,
  SourceName: bareName,
  DestinationNS: str,
  DestinationName: bareName,
  SourcePartition: str,
  DestinationPartition: str,
} as const;

const IntentionQueryExact = struct("IntentionQueryExact", {
  ...names,
  SourcePeer: str,
  SourceSamenessGroup: str,
});
export type IntentionQueryExact = Infer<typeof IntentionQueryExact>;

/** One of the first four fields selects the query. */
export const IntentionQueryRequest = struct("IntentionQueryRequest", {
  IntentionID: str,
  Match: ptr(
    struct("IntentionQueryMatch", {
      /** An `IntentionSide`. */
      Type: str,
      Entries: list(IntentionMatchEntry),
      WithSamenessGroups: bool,
    }),
  ),
  Check: ptr(struct("IntentionQueryCheck", { ...names, SourceType: str })),
  Exact: ptr(IntentionQueryExact),
  Datacenter: str,
  ...queryOptions,
});
export type IntentionQueryRequest = Infer<typeof IntentionQueryRequest>;

export const IntentionListRequest = struct("IntentionListRequest", {
  Datacenter: str,
  /** Lists only intentions outside config entries, for secondary datacenters of older versions. */
  Legacy: field(bool, { json: null }),
  AllNamespaces: field(bool, { omitEmptyWire: true }),
  ...queryOptions,
});

export const IndexedIntentions = struct("IndexedIntentions", {
  Intentions: list(Intention),
  /** `config`: from config entries. */
  DataOrigin: field(str, { json: null }),
  ...queryMeta,
});

/** The matching intentions for each request entry, by precedence. */
export const IndexedIntentionMatches = struct("IndexedIntentionMatches", {
  Matches: list(list(Intention)),
  ...queryMeta,
});
export type IndexedIntentionMatches = Infer<typeof IndexedIntentionMatches>;

export const IntentionQueryCheckResponse = struct("IntentionQueryCheckResponse", { Allowed: bool });

/** Request of a Connect-native service to authorize a client. */
export const ConnectAuthorizeRequest = struct("ConnectAuthorizeRequest", {
  /** The destination service. */
  Target: str,
  /** SPIFFE ID in the client's certificate. */
  ClientCertURI: str,
  ClientCertSerial: str,
});
export type ConnectAuthorizeRequest = Infer<typeof ConnectAuthorizeRequest>;
export const ConnectAuthorizeResponse = struct("connectAuthorizeResp", { Authorized: bool, Reason: str });

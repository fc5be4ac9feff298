/** Partial updates of a registered service. A Proconsul extension. */
import { serviceMetaProblem } from "../../domain/metadata-rules.ts";
import { kibibytesMax, outgrowsLimit } from "../namespaces/row-size.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import type { Infer } from "../schema/codec.ts";
import { list, map, ptr } from "../schema/collections.ts";
import { bool, int, str } from "../schema/scalars.ts";
import { field, struct } from "../schema/struct.ts";
import { emptyJson } from "./presence.ts";
import { weightsProblem } from "./service-rules.ts";
import { Weights, type NodeService } from "./service.ts";

const defaultWeights: Weights = { Passing: 1, Warning: 1 };

/** A field that is `null` changes nothing. */
export const ServiceUpdate = struct("ServiceUpdate", {
  Tags: list(str),
  AddTags: list(str),
  RemoveTags: list(str),
  SetMeta: map(str),
  RemoveMeta: list(str),
  Weights: struct("WeightsUpdate", { Passing: ptr(int), Warning: ptr(int) }),
});
export type ServiceUpdate = Infer<typeof ServiceUpdate>;

/** The owner's values after an update. */
export const UpdatedService = struct("UpdatedService", {
  Node: str,
  ID: str,
  Service: str,
  DestinationServiceID: field(str, emptyJson),
  Tags: list(str),
  Meta: map(str),
  Weights,
  FromFile: field(bool, emptyJson),
  SyncError: field(str, emptyJson),
});
export type UpdatedService = Infer<typeof UpdatedService>;

/** Idempotent. Keeps the order of the tags, and appends the new ones. */
export function applyUpdate(service: NodeService, update: ServiceUpdate): NodeService {
  const { Passing, Warning } = service.Weights ?? defaultWeights;
  return {
    ...service,
    Tags: updatedTags(service.Tags, update),
    Meta: updatedMeta(service.Meta, update),
    Weights: { Passing: update.Weights.Passing ?? Passing, Warning: update.Weights.Warning ?? Warning },
  };
}

/** Returns the reason to refuse an update: it contradicts itself, or its result is invalid. */
export function updateProblem(service: NodeService, update: ServiceUpdate): string | undefined {
  const removed = new Set(update.RemoveTags);
  const tag = [...(update.Tags ?? []), ...(update.AddTags ?? [])].find((one) => removed.has(one));
  if (tag !== undefined) return `Tag ${quoteGo(tag)} is both added and removed`;
  const key = update.RemoveMeta?.find((one) => Object.hasOwn(update.SetMeta ?? {}, one));
  if (key !== undefined) return `Metadata key ${quoteGo(key)} is both set and removed`;
  const after = applyUpdate(service, update);
  const weights = weightsProblem(after.Weights);
  if (weights !== undefined) return `Invalid Weights: ${weights}`;
  const meta = serviceMetaProblem(after);
  return meta === undefined ? sizeProblem(service, after) : `Invalid Service Meta: ${meta}`;
}

export function toUpdatedService(Node: string, service: NodeService): UpdatedService {
  const { ID, Service, Tags, Meta } = service;
  const { DestinationServiceID } = service.Proxy;
  const values = { Tags: Tags ?? [], Meta: Meta ?? {}, Weights: service.Weights ?? defaultWeights };
  return UpdatedService.make({ Node, ID, Service, DestinationServiceID, ...values });
}

/**
 * Applies the limits of a namespace with a quota in every namespace. Updates accumulate, so the size of a request does
 * not bound the row. Also, an agent cannot sync the checks of a service that the servers refuse.
 */
function sizeProblem(before: NodeService, after: NodeService): string | undefined {
  const labels = { before: [before.Service, before.Tags], after: [after.Service, after.Tags] };
  const changes = [
    ["the name and tags of a service", labels],
    ["a service", { before, after }],
  ] as const;
  const subject = changes.find(([name, change]) => outgrowsLimit(name, change))?.[0];
  return subject && `An update cannot grow ${subject} beyond ${kibibytesMax[subject]} KiB`;
}

function updatedTags(
  current: NodeService["Tags"],
  { Tags, AddTags, RemoveTags }: ServiceUpdate,
): NodeService["Tags"] {
  const base = Tags ?? current;
  if (AddTags === null && RemoveTags === null) return base;
  const [present, removed] = [new Set(base), new Set(RemoveTags)];
  const added = [...new Set(AddTags)].filter((tag) => !present.has(tag));
  return [...(base ?? []), ...added].filter((tag) => !removed.has(tag));
}

function updatedMeta(
  current: NodeService["Meta"],
  { SetMeta, RemoveMeta }: ServiceUpdate,
): NodeService["Meta"] {
  if (SetMeta === null && RemoveMeta === null) return current;
  const removed = new Set(RemoveMeta);
  return Object.fromEntries(Object.entries({ ...current, ...SetMeta }).filter(([key]) => !removed.has(key)));
}

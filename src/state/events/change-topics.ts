/** Topics and event types for subscribers to state changes. */
import type { CheckServiceNode, HealthCheck, Node } from "../../wire/structs/catalog.ts";
import type { NodeInfo } from "../../wire/structs/dump.ts";
import type { HealthTransition } from "../../wire/structs/health-history.ts";
import type { DirEntry, KeyState } from "../../wire/kv/structs.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import type { Session } from "../../wire/sessions/structs.ts";
import { nodes, services, checks, catalogTopics } from "../catalog/tables.ts";
import { type TransitionQuery, healthHistoryLog } from "../catalog/health-history.ts";
import type { WatchTopic } from "../store/watch.ts";
import { foldName } from "../store/fold-name.ts";
import type { Scope } from "../store/scope.ts";
import { kvs } from "../kv/tables.ts";
import { sessions } from "../sessions/table.ts";
import { configEntries } from "../mesh/config-entries.ts";
import { StoredConfigEntry } from "../../wire/structs/config/stored-entry.ts";
import { activityKinds } from "../../domain/activity-kinds.ts";
import { watchActivity, type Activity } from "../activity/events.ts";

/** Pseudo-state that matches all checks that are not passing. */
export const notPassing = "not-passing";

/** Selects the rows to subscribe to. */
export type Topic =
  | { readonly kind: "kv"; readonly prefix: string }
  | { readonly kind: "key"; readonly key: string }
  /** One level below a prefix: keys without their values, and folders. */
  | { readonly kind: "folder"; readonly prefix: string }
  /** Locked keys. */
  | { readonly kind: "locks" }
  | { readonly kind: "health"; readonly service: string }
  /** `state`: a status, `any` or `not-passing`. */
  | { readonly kind: "checks"; readonly state: string }
  /** Status changes of checks; rows are only ever added. */
  | ({ readonly kind: "transitions" } & TransitionQuery)
  /** Events of the activity timeline; rows are only ever added. Only the `watchedKinds` wake a subscriber. */
  | { readonly kind: "activity"; readonly watchedKinds?: readonly string[] }
  | { readonly kind: "catalog" }
  | { readonly kind: "services" }
  | { readonly kind: "nodes" }
  | { readonly kind: "config" }
  | { readonly kind: "sessions" };

/** A row of a topic. `node` is the node's name. */
export type TopicRow =
  | { readonly kind: "key"; readonly key: string; readonly row: DirEntry | undefined }
  | {
      readonly kind: "key-state";
      readonly key: string;
      /** The key that changed; for a folder, a key inside it. */
      readonly changedKey: string;
      readonly row: KeyState | undefined;
    }
  | {
      readonly kind: "session";
      readonly key: string;
      readonly node: string;
      readonly row: Session | undefined;
    }
  | { readonly kind: "node"; readonly key: string; readonly node: string; readonly row: Node | undefined }
  | {
      readonly kind: "service";
      readonly key: string;
      readonly node: string;
      readonly service: string;
      readonly row: NodeService | undefined;
    }
  | {
      readonly kind: "instance";
      readonly key: string;
      readonly node: string;
      readonly service: string;
      readonly row: CheckServiceNode | undefined;
    }
  | {
      readonly kind: "check";
      readonly key: string;
      readonly node: string;
      /** "" for a check of the node itself. */
      readonly service: string;
      readonly row: HealthCheck | undefined;
    }
  | {
      readonly kind: "transition";
      readonly key: string;
      readonly node: string;
      /** The service that the topic names, or "". */
      readonly service: string;
      readonly row: HealthTransition;
    }
  | { readonly kind: "activity"; readonly key: string; readonly row: Activity }
  /** Input of a service summary: its instances and those of its proxies. */
  | {
      readonly kind: "service-state";
      readonly key: string;
      readonly row: readonly CheckServiceNode[] | undefined;
    }
  /** `key` is the lower-case kind and name. `named` is the entry, or its last value if deleted. */
  | {
      readonly kind: "config-entry";
      readonly key: string;
      readonly named: StoredConfigEntry;
      readonly row: StoredConfigEntry | undefined;
    }
  /** Input of a node summary: the node with its services and checks. */
  | { readonly kind: "node-state"; readonly key: string; readonly row: NodeInfo | undefined };

/** An upsert, or a deletion if `row` is undefined. */
export interface TopicEvent {
  readonly index: number;
  readonly changed: TopicRow;
}

/** Records a topic's dependencies without reading its rows. */
export function watchTopic(scope: Scope, topic: Topic): void {
  if (topic.kind === "kv" || topic.kind === "folder") scope.dependOnPrefix(topic.prefix);
  else if (topic.kind === "key") scope.dependOnKey(topic.key);
  else if (topic.kind === "activity") watchActivity(scope, topic.watchedKinds ?? activityKinds);
  else for (const covering of watchTopicsOf(topic)) scope.dependOn(covering);
}

/** Returns the index of the last erasure of outputs that a topic shows, or 0. An erasure need not change a row. */
export function outputsErasedAt(scope: Scope, { kind }: Topic): number {
  if (kind !== "transitions" && kind !== "activity") return 0;
  return healthHistoryLog.read(scope.unwatched("watchTopic covers the history")).erasedIndex;
}

function watchTopicsOf(
  topic: Exclude<Topic, { kind: "kv" | "folder" | "key" | "activity" }>,
): readonly WatchTopic[] {
  switch (topic.kind) {
    case "locks":
      return [kvs.indexTopic("bySession")];
    case "health": {
      const { service } = topic;
      return [
        services.indexTopic("byName", foldName(service)),
        catalogTopics.nodesOf(service),
        catalogTopics.healthOf(service),
      ];
    }
    case "transitions":
      return [healthHistoryLog.topic];
    case "checks":
      return [checks.topic, catalogTopics.nodeChecks];
    case "catalog":
      return [nodes.topic, services.topic];
    case "services":
    case "nodes":
      return [nodes.topic, services.topic, checks.topic, catalogTopics.nodeChecks];
    case "sessions":
      return [sessions.topic];
    case "config":
      return [configEntries.topic];
  }
}

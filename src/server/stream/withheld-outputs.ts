/** Keeps a resumed stream from replaying the output of a check that has been deregistered since. */
import { probing } from "../../acl/authorizer.ts";
import { gossipCheckId } from "../../domain/well-known-names.ts";
import { nodeOfRowKey } from "../../state/catalog/tables.ts";
import type { Commit } from "../../state/store/change-log.ts";
import { foldName } from "../../state/store/fold-name.ts";
import type { HealthCheck } from "../../wire/structs/catalog.ts";
import type { Authorizer } from "../../acl/authorizer.ts";
import type { NamedTopic } from "./stream-topics.ts";

interface Subscriber {
  readonly topics: readonly NamedTopic[];
  readonly authorizer: Authorizer;
}

/** Tests if a removed check may be part of an earlier event. Any change on its node can make such an event. */
export function hasWithheldOutput(commits: readonly Commit[], subscriber: Subscriber): boolean {
  if (!subscriber.topics.some(({ topic }) => topic.kind === "health" || topic.kind === "checks")) {
    return false;
  }

  const changedNodes = new Set<string>();
  for (const { changes } of commits) {
    for (const { table, key, before, after } of changes) {
      if (table !== "checks" || before === undefined || after !== undefined) continue;
      if (changedNodes.has(nodeOfRowKey(key)) && isShown(before, subscriber)) return true;
    }
    for (const { table, key } of changes) {
      if (table === "nodes") changedNodes.add(key);
      if (table === "services" || table === "checks") changedNodes.add(nodeOfRowKey(key));
    }
  }
  return false;
}

function isShown({ Node, CheckID, ServiceName }: HealthCheck, { topics, authorizer }: Subscriber): boolean {
  const isOfNode = ServiceName === "";
  const isSubscribed = topics.some(({ topic }) =>
    topic.kind === "health"
      ? isOfNode || foldName(topic.service) === foldName(ServiceName)
      : topic.kind === "checks",
  );
  const probe = probing(authorizer);
  const mayRead = probe.may("node:read", Node) && (isOfNode || probe.may("service:read", ServiceName));
  return isSubscribed && mayRead && CheckID !== gossipCheckId;
}

/** Parses, bounds and authorizes stream topics. */
import * as codes from "../../domain/errors/codes.ts";
import { probing, requirePermission, type Authorizer } from "../../acl/authorizer.ts";
import { displayText, type ByteString } from "../../lib/bytes/byte-string.ts";
import type { Topic } from "../../state/events/change-events.ts";
import { foldName } from "../../state/store/fold-name.ts";
import type { Permission } from "../../wire/acl/permission.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { quoteJson } from "../../wire/schema/json-text.ts";
import { streamOverlapMax, streamTopicsMax } from "../../domain/watches/stream-limits.ts";
import { activityKinds } from "../../domain/activity-kinds.ts";

/** Topics without an argument. */
const words = ["catalog", "services", "nodes", "sessions", "locks", "config", "activity"] as const;

/** Valid arguments of `checks:`. */
const checkStates = ["any", "passing", "warning", "critical", "not-passing"];

/** A parsed topic and its original string. */
export interface NamedTopic {
  readonly text: ByteString;
  readonly topic: Topic;
}

/** Drops repeated topics. Throws `RpcError` with a user-facing message. */
export function parseTopics(texts: readonly ByteString[]): readonly NamedTopic[] {
  if (texts.length === 0) throw new RpcError(codes.missingTopic.text);
  if (texts.length > streamTopicsMax) {
    throw new RpcError(`${codes.tooManyTopics.text}: at most ${streamTopicsMax} in one stream`);
  }
  const topics = [...new Set(texts)].map((text) => ({ text, topic: parseTopic(text) }));
  if (topics.length > streamOverlapMax) refuseOverlap(topics);
  return topics;
}

function refuseOverlap(topics: readonly NamedTopic[]): void {
  const prefixes = topics.filter(({ topic }) => "prefix" in topic);
  const spellings = new Map<string, number>();
  for (const { text, topic } of topics) {
    let count = 1;
    if ("prefix" in topic) count = prefixes.filter((outer) => coversPrefix(outer, text)).length;
    else if ("service" in topic) {
      const name = foldName(displayText(text));
      count += spellings.get(name) ?? 0;
      spellings.set(name, count);
    }
    if (count > streamOverlapMax) {
      throw new RpcError(
        `${codes.tooManyTopics.text} cover the rows of ${quoteJson(displayText(text))}: at most ${streamOverlapMax} in one stream`,
      );
    }
  }
}

/** A folder lists only its own level. */
function coversPrefix({ text, topic }: NamedTopic, inner: string): boolean {
  return inner.startsWith(text) && (topic.kind === "kv" || !inner.includes("/", text.length));
}

/** A permission without which a topic has no readable row. That of a config entry depends on its kind. */
const neededPermissions: Readonly<Record<Topic["kind"], Permission | undefined>> = {
  kv: "key:read",
  key: "key:read",
  folder: "key:read",
  locks: "key:read",
  health: "service:read",
  services: "service:read",
  checks: "node:read",
  transitions: "node:read",
  catalog: "node:read",
  nodes: "node:read",
  sessions: "session:read",
  config: undefined,
  activity: undefined,
};

/** A caller with none of these does not make the server scan its histories. */
const activityPermissions = ["key:read", "node:read", "service:read", "mesh:read", "acl:read"] as const;
const kindsWithoutAcl = activityKinds.filter((kind) => kind !== "acl");

/** Returns the topics that may have readable rows. Throws `PermissionDeniedError` if a prefix may not be listed. */
export function authorizeTopics(
  authorizer: Authorizer,
  topics: readonly NamedTopic[],
): readonly NamedTopic[] {
  if (authorizer.isUnlimited) return topics;
  const readable = topics.filter(({ topic }) => {
    if ("prefix" in topic) requirePermission(authorizer, "key:list", topic.prefix);
    if (topic.kind === "activity") return activityPermissions.some((one) => probing(authorizer).maySome(one));
    const permission = neededPermissions[topic.kind];
    return permission === undefined || authorizer.maySome(permission);
  });
  return readable.map((named) =>
    named.topic.kind !== "activity" || probing(authorizer).may("acl:read")
      ? named
      : { ...named, topic: { kind: "activity", watchedKinds: kindsWithoutAcl } },
  );
}

function parseTopic(text: ByteString): Topic {
  const kind = words.find((word) => word === text);
  if (kind !== undefined) return { kind };

  const rest = text.slice(text.indexOf(":") + 1);
  if (text.startsWith("kv:")) return { kind: "kv", prefix: rest };
  if (text.startsWith("folder:")) return { kind: "folder", prefix: rest };
  if (text.startsWith("key:") && rest !== "") return { kind: "key", key: rest };
  if (text.startsWith("checks:") && checkStates.includes(rest)) return { kind: "checks", state: rest };
  if (text.startsWith("health:") && rest !== "") {
    return { kind: "health", service: displayText(rest as ByteString) };
  }

  const [, scope, name = ""] = /^transitions(?::(service|node)\/(.+))?$/su.exec(text) ?? [];
  if (text === "transitions" || scope !== undefined) {
    return {
      kind: "transitions",
      service: "",
      node: "",
      ...(scope && { [scope]: displayText(name as ByteString) }),
    };
  }

  throw new RpcError(
    `${codes.unknownTopic.text} ${quoteJson(displayText(text))}: want kv:PREFIX, folder:PREFIX, key:NAME, health:SERVICE, ` +
      `checks:${checkStates.join("|")}, transitions[:service/NAME|:node/NAME], ${words.join(", ")} or events`,
  );
}

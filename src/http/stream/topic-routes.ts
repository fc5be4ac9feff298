import type { ApiPath } from "../../wire/api/table.ts";
import { kindRows } from "../../wire/structs/config/kinds.ts";

/** Returns the paths that list the rows of a topic, or none for an unknown topic or one of keys. */
export function pathsOfTopic(topic: string): readonly ApiPath[] {
  const [kind = ""] = topic.split(":", 1);
  // The topic is already decoded.
  const argument = topic.slice(kind.length + 1).replaceAll("%", "%25");

  switch (kind) {
    case "health":
      return [`/v1/health/service/${argument}`];
    case "checks":
      return argument === "not-passing"
        ? ["/v1/health/state/warning", "/v1/health/state/critical"]
        : [`/v1/health/state/${argument}`];
    case "transitions":
      return ["/v1/health/history"];
    case "catalog":
      return ["/v1/catalog/nodes", "/v1/catalog/services", "/v1/catalog/service/"];
    case "services":
    case "nodes":
      return [`/v1/internal/ui/${kind}`];
    case "sessions":
      return ["/v1/session/list"];
    case "config":
      return Object.keys(kindRows).map((name): ApiPath => `/v1/config/${name}`);
    case "activity":
      return ["/v1/activity"];
    case "events":
      return ["/v1/event/list"];
    default:
      return [];
  }
}

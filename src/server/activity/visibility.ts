/** An event needs the same permissions as a list of its subject. */
import type { Authorizer } from "../../acl/authorizer.ts";
import { qualify } from "../../domain/qualified-name.ts";
import type { Activity, ActivityVisibility } from "../../state/activity/events.ts";
import type { Permission } from "../../wire/acl/permission.ts";
import { emptyEntry, isConfigKind } from "../../wire/structs/config/entry.ts";
import { mayRead } from "../mesh/config/entry-authorization.ts";
import { mayReadCheck } from "../catalog/visible-rows.ts";
import { permits } from "../../acl/declared-checks.ts";
import { aclRead, keyRead } from "../../wire/acl/row-checks.ts";
import { maySeeAuthor } from "./shown-author.ts";

/** Returns the event itself, or a copy without an author that the reader may not see. */
export function withVisibleAuthor(authorizer: Authorizer, event: Activity): Activity {
  return maySeeAuthor(authorizer, event) ? event : { ...event, Author: "" };
}

export function mayReadActivity(authorizer: Authorizer, event: Activity): boolean {
  if (event.Kind === "acl") return mayReadAcls(authorizer);
  if (event.Kind === "key") return mayListKey(authorizer, event.subject);
  return event.Kind === "health" ? mayReadCheck(authorizer, event) : mayReadEntry(authorizer, event);
}

/**
 * Applies the rules of `mayReadActivity` to stored changes of the kinds that pass `mayReadKind`. Returns `undefined` if
 * all are readable.
 */
export function visibilityOf(authorizer: Authorizer): ActivityVisibility | undefined {
  if (authorizer.isUnlimited) return undefined;
  return {
    key: (key) => mayListKey(authorizer, key),
    transition: (transition) => mayReadCheck(authorizer, transition),
    entry: (entry) => mayReadEntry(authorizer, entry),
  };
}

function mayReadAcls(authorizer: Authorizer): boolean {
  return permits(authorizer, aclRead, "");
}

function mayListKey(authorizer: Authorizer, key: string): boolean {
  return permits(authorizer, keyRead, key) && authorizer.may("key:list", key);
}

function mayReadEntry(
  authorizer: Authorizer,
  { Kind, ConfigKind, Name, Node }: Pick<Activity, "Kind" | "ConfigKind" | "Name" | "Node">,
): boolean {
  if (Kind === "config") {
    return (
      isConfigKind(ConfigKind) &&
      mayRead(authorizer, emptyEntry(ConfigKind, qualify(authorizer.namespace, Name)))
    );
  }
  return mayReadCheck(authorizer, { Node, ServiceName: Kind === "service" ? Name : "" });
}

/** Returns false if no event of the kind can be readable, so that its history need not be scanned. */
export function mayReadKind(authorizer: Authorizer, kind: string): boolean {
  if (kind === "acl") return mayReadAcls(authorizer);
  return kind === "config" || authorizer.maySome(kind === "key" ? "key:read" : "node:read");
}

/**
 * Returns false if an event of the kind could be hidden. This alone sets `ResultsFilteredByACLs`: if the events did, a
 * search over time ranges would date the hidden ones.
 */
export function mayReadWholeKind(authorizer: Authorizer, kind: string): boolean {
  const mayAll = (permission: Permission): boolean => authorizer.mayAll(permission, "");
  if (kind === "acl") return mayReadAcls(authorizer);
  if (kind === "key") return mayAll("key:read") && mayAll("key:list");
  if (kind === "config") {
    return mayAll("service:read") && mayAll("intention:read") && authorizer.may("mesh:read");
  }
  return mayAll("node:read") && (kind === "node" || kind === "leader" || mayAll("service:read"));
}

/** An event needs the same permissions as a list of its subject. */
import type { Authorizer } from "../../acl/authorizer.ts";
import { qualify } from "../../domain/qualified-name.ts";
import type { Activity, ActivityVisibility } from "../../state/activity/events.ts";
import { emptyEntry, isConfigKind } from "../../wire/structs/config/entry.ts";
import { mayRead } from "../config/entry-authorization.ts";
import { mayReadCheck } from "../endpoints/visible-rows.ts";

export function mayReadActivity(authorizer: Authorizer, event: Activity): boolean {
  if (event.Kind === "key") return mayListKey(authorizer, event.subject);
  return event.Kind === "health" ? mayReadCheck(authorizer, event) : mayReadEntry(authorizer, event);
}

/** Applies the rules of `mayReadActivity` to stored changes. Returns `undefined` if all are readable. */
export function visibilityOf(authorizer: Authorizer, onHidden?: () => void): ActivityVisibility | undefined {
  if (authorizer.isUnlimited) return undefined;
  const report = (isVisible: boolean): boolean => {
    if (!isVisible) onHidden?.();
    return isVisible;
  };
  return {
    key: (key) => report(mayListKey(authorizer, key)),
    transition: (transition) => report(mayReadCheck(authorizer, transition)),
    entry: (entry) => report(mayReadEntry(authorizer, entry)),
  };
}

function mayListKey(authorizer: Authorizer, key: string): boolean {
  return authorizer.may("key:read", key) && authorizer.may("key:list", key);
}

function mayReadEntry(
  authorizer: Authorizer,
  { Kind, ConfigKind, Name, Node }: Pick<Activity, "Kind" | "ConfigKind" | "Name" | "Node">,
): boolean {
  if (Kind === "config")
    return (
      isConfigKind(ConfigKind) &&
      mayRead(authorizer, emptyEntry(ConfigKind, qualify(authorizer.namespace, Name)))
    );
  return mayReadCheck(authorizer, { Node, ServiceName: Kind === "service" ? Name : "" });
}

/** Returns false if no event of the kind can be readable, so that its history need not be scanned. */
export function mayReadKind(authorizer: Authorizer, kind: string): boolean {
  return kind === "config" || authorizer.maySome(kind === "key" ? "key:read" : "node:read");
}

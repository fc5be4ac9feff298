/** An event needs the same permissions as a list of its subject. */
import type { Authorizer } from "../../acl/authorizer.ts";
import { qualify } from "../../domain/qualified-name.ts";
import type { Activity } from "../../state/activity/events.ts";
import { emptyEntry, isConfigKind } from "../../wire/structs/config/entry.ts";
import { mayRead } from "../config/entry-authorization.ts";
import { mayReadCheck } from "../endpoints/visible-rows.ts";

export function mayReadActivity(authorizer: Authorizer, event: Activity): boolean {
  const { Kind, ConfigKind, Name, subject } = event;
  if (Kind === "key") return authorizer.may("key:read", subject) && authorizer.may("key:list", subject);
  if (Kind === "config")
    return (
      isConfigKind(ConfigKind) &&
      mayRead(authorizer, emptyEntry(ConfigKind, qualify(authorizer.namespace, Name)))
    );
  return mayReadCheck(authorizer, event);
}

/** Returns false if no event of the kind can be readable, so that its history need not be scanned. */
export function mayReadKind(authorizer: Authorizer, kind: string): boolean {
  return kind === "config" || authorizer.maySome(kind === "key" ? "key:read" : "node:read");
}

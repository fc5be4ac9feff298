/** Bounds the objects that one line of the audit log names. */
import type { AuditedObject } from "../../ports/audit.ts";
import type { AclLoginReply } from "../structs/acl.ts";
import { cutText } from "../../lib/text/characters.ts";

const objectsMax = 128;
const textLengthMax = 256;

/** Cuts a text that a caller has chosen. An empty one is omitted. */
export function boundedText(text: string | undefined): string | undefined {
  return text === undefined || text === "" ? undefined : cutText(text, textLengthMax);
}

/** Names the token of a verified login. Its accessor links later lines to the subject. */
export function loginObject({ Name, AccessorID, AuthMethod, Subject }: AclLoginReply): AuditedObject {
  return {
    verb: "create",
    kind: "token",
    name: Name,
    id: AccessorID,
    auth_method: AuthMethod,
    subject: Subject,
  };
}

/** The fields of a completion event's `request`. */
export interface ObjectFields {
  readonly objects: readonly AuditedObject[];
  /** The objects beyond the limit, and the common prefix of their names. */
  readonly more_objects: { readonly count: number; readonly prefix: string } | undefined;
}

/** Returns `undefined` without objects. */
export function objectFields(all: Iterable<AuditedObject>): ObjectFields | undefined {
  const objects: AuditedObject[] = [];
  let count = 0;
  let prefix: string | undefined;
  for (const one of all) {
    if (objects.length < objectsMax) objects.push(bounded(one));
    else {
      count += 1;
      prefix = commonPrefix(prefix ?? boundedText(one.name) ?? "", one.name ?? "");
    }
  }

  if (objects.length === 0) return undefined;
  return { objects, more_objects: prefix === undefined ? undefined : { count, prefix } };
}

function bounded(one: AuditedObject): AuditedObject {
  return {
    ...one,
    verb: boundedText(one.verb) ?? "",
    name: boundedText(one.name),
    id: boundedText(one.id),
    node: boundedText(one.node),
    namespace: boundedText(one.namespace),
    subject: boundedText(one.subject),
  };
}

function commonPrefix(prefix: string, name: string): string {
  if (name.startsWith(prefix)) return prefix;
  let length = 0;
  while (prefix[length] === name[length]) length += 1;
  return cutText(prefix, length);
}

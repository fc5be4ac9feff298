/** Converts config entries to and from the text of the editor. Members that the UI does not know pass through. */
import type { Permission } from "../../../client/acl/acl.ts";
import type { JsonRecord } from "../../../client/json/shape.ts";
import { stringifyExact } from "../../../lib/text/stringify-exact.ts";

/** Members that the servers compute. */
const computed = new Set(["Hash", "CreateIndex", "ModifyIndex"]);

/** Stands for a certificate's private key, which only gateways need. */
const hidden = "<hidden>";

/** Drops the computed members and masks the private key. */
export function shownMembers(entry: JsonRecord): JsonRecord {
  const members = Object.entries(entry).filter(([name]) => !computed.has(name));
  return Object.fromEntries(members.map(([name, value]) => [name, name === "PrivateKey" ? hidden : value]));
}

export function renderEntry(entry: JsonRecord): string {
  return stringifyExact(shownMembers(entry), 2);
}

/** Puts the stored private key back if the user left its mask in place. */
export function withSecretsOf(stored: JsonRecord, edited: JsonRecord): JsonRecord {
  return edited["PrivateKey"] === hidden ? { ...edited, PrivateKey: stored["PrivateKey"] } : edited;
}

/** Returns the permission that writing an entry requires. */
export function writePermission({
  kind,
  name,
}: {
  readonly kind: string;
  readonly name: string;
}): Permission {
  if (!kind.startsWith("service-")) return { Resource: "mesh", Access: "write" };
  return {
    Resource: kind === "service-intentions" ? "intention" : "service",
    Access: "write",
    Segment: name,
  };
}

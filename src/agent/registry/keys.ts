/** Keys by which commands are ordered, and by which they find the unsaved files that they depend on. */
import { qualifiedId, splitQualifiedId } from "../../domain/qualified-name.ts";

/** Key of every reload. */
export const configurationKey = "configuration";

export function serviceKey(id: string): string {
  return `service ${id}`;
}

export function checkKey(id: string): string {
  return `check ${id}`;
}

/** Returns the key of a check's service, if it has one, and then its own. */
export function keysOfCheck(checkId: string, serviceId: string): readonly string[] {
  return serviceId === "" ? [checkKey(checkId)] : [serviceKey(serviceId), checkKey(checkId)];
}

/** Moves a key to a namespace. */
export function keyIn(namespace: string, key: string): string {
  const start = key.indexOf(" ") + 1;
  return key.slice(0, start) + qualifiedId(namespace, splitQualifiedId(key.slice(start)).Name);
}

/** Equal IDs share their order across namespaces: a command takes its place before its token's namespace is known. */
export function orderingKeys(keys: readonly string[]): readonly string[] {
  return keys.map((key) => keyIn("", key));
}

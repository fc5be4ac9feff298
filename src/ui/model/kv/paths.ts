/**
 * Path helpers for showing the flat KV store as a tree. A folder is a key prefix that ends in a slash. A key may end in
 * a slash too; the key `a/` is a row inside the folder `a/`.
 */
import type { Route } from "../address.ts";

/** Reports if a path is a folder. "" is the root. */
export function isFolder(path: string): boolean {
  return path === "" || path.endsWith("/");
}

/** Returns the parent folder of a key or folder. */
export function parentOf(path: string): string {
  return path.slice(0, path.slice(0, -1).lastIndexOf("/") + 1);
}

/** Returns the last segment, including a folder's trailing slash. */
export function nameOf(path: string): string {
  return path.slice(parentOf(path).length);
}

/** Returns the last segment for display, with a visible sign for each space at its start or end. */
export function labelOf(path: string): string {
  return nameOf(path).replace(/^\s+|\s+(?=\/?$)/gu, (spaces) => "␣".repeat(spaces.length));
}

/** Returns the ancestor folders of a path, outermost first, without the root. */
export function foldersTo(path: string): readonly string[] {
  const folders: string[] = [];
  for (let at = path.indexOf("/"); at !== -1 && at < path.length - 1; at = path.indexOf("/", at + 1)) {
    folders.push(path.slice(0, at + 1));
  }
  return folders;
}

export function routeOf(path: string): Route {
  return isFolder(path) ? { page: "folder", prefix: path } : { page: "key", key: path };
}

/** Returns the KV path of a route; for a new key, its folder. */
export function pathOf(route: Route): string {
  if (route.page === "key") return route.key;
  return route.page === "folder" || route.page === "newKey" ? route.prefix : "";
}

/** Trims user input. Drops leading slashes, unless the path that the field started from has one. */
export function typedPath(text: string, origin = ""): string {
  return origin.startsWith("/") ? text.trim() : text.trim().replace(/^\/+/u, "");
}

/** Suggests a name for a duplicate: `a/b.json` gives `a/b-copy.json`, and `a/b/` gives `a/b-copy/`. */
export function duplicateOf(path: string): string {
  return parentOf(path) + nameOf(path).replace(/(?<=.)\.\w+$|\/$|$/u, "-copy$&");
}

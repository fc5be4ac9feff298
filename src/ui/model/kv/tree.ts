/** Flattens a tree of paginated folders into rows. */
import { nameOf } from "./paths.ts";

/** Loaded contents of an open folder. */
export interface FolderRows {
  /** Paths in key order; `undefined` during the first load. */
  readonly paths: readonly string[] | undefined;
  readonly hasMore: boolean;
  /** Total number of children; `undefined` if the agent does not report it. */
  readonly total: number | undefined;
}

export interface TreeRow {
  /** `more` is a placeholder for a folder's remaining rows, and `waiting` for its first page. */
  readonly kind: "folder" | "key" | "more" | "waiting";
  /** The row's path; for `more` and `waiting`, its folder's. */
  readonly path: string;
  /** Display name; "" for the folder's own key, which ends in a slash. */
  readonly name: string;
  /** Nesting level, 0 at the root. */
  readonly depth: number;
  readonly isOpen: boolean;
  /** Number of rows not loaded yet, if known. */
  readonly restCount: number | undefined;
}

/** Returns the visible rows. `folders` holds the open folders; those inside a closed folder are hidden. */
export function treeRows(folders: ReadonlyMap<string, FolderRows>): readonly TreeRow[] {
  const rows: TreeRow[] = [];
  const walk = (prefix: string, depth: number): void => {
    const folder = folders.get(prefix);
    const line = { depth, isOpen: false, restCount: undefined };
    if (folder?.paths === undefined) {
      rows.push({ ...line, kind: "waiting", path: prefix, name: "" });
      return;
    }
    for (const path of folder.paths) {
      // A key that ends in a slash is listed inside the folder of the same name, as a key.
      const isFolder = path.endsWith("/") && path !== prefix;
      const isOpen = isFolder && folders.has(path);
      const name = path === prefix ? "" : nameOf(path);
      rows.push({ ...line, kind: isFolder ? "folder" : "key", path, name, isOpen });
      if (isOpen) walk(path, depth + 1);
    }
    if (!folder.hasMore) return;
    const restCount = folder.total === undefined ? undefined : folder.total - folder.paths.length;
    rows.push({ ...line, kind: "more", path: prefix, name: "", restCount });
  };
  walk("", 0);
  return rows;
}

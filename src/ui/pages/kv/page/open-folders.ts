/** Expanded folders of the tree, each watched as its own paginated list. */
import { computed, signal } from "@preact/signals";
import type { Live, LiveData, LivePages } from "../../../data/live.ts";
import { childrenOf } from "../../../data/sources/keys.ts";
import { foldersTo, isFolder } from "../../../model/kv/paths.ts";
import { treeRows } from "../../../model/kv/tree.ts";
import type { TreeSource } from "../tree.tsx";
import { openPages } from "../../../data/live-pages.ts";

export interface OpenFolders extends TreeSource {
  /** Children of the root, which is always expanded. */
  readonly top: Live<readonly string[]>;
  /** Expands the ancestors of a path, and the path itself if it is a folder. */
  reveal(path: string): void;
  close(): void;
}

/** Starts with only the root expanded. */
export function openFolders(live: LiveData): OpenFolders {
  const top = openPages(live, childrenOf(""));
  const folders = signal<ReadonlyMap<string, LivePages<string>>>(new Map([["", top]]));
  const rows = computed(() => {
    const known = [...folders.value].map(([prefix, pages]) => {
      const { value: paths } = pages.rows;
      return [prefix, { paths, hasMore: pages.hasMore.value, total: pages.total.value }] as const;
    });
    return treeRows(new Map(known));
  });

  const open = (wanted: readonly string[]): void => {
    const missing = wanted.filter((prefix) => !folders.peek().has(prefix));
    if (missing.length === 0) return;
    const opened = missing.map((prefix) => [prefix, openPages(live, childrenOf(prefix))] as const);
    folders.value = new Map([...folders.peek(), ...opened]);
  };

  return {
    rows,
    top: { value: top.rows, freshness: top.freshness, close: () => top.close() },
    toggle: (folder) => {
      const pages = folders.peek().get(folder);
      if (pages === undefined) return open([folder]);
      pages.close();
      folders.value = new Map([...folders.peek()].filter(([prefix]) => prefix !== folder));
    },
    reveal: (path) => open([...foldersTo(path), ...(isFolder(path) ? [path] : [])]),
    more: (folder) => folders.peek().get(folder)?.more(),
    close: () => {
      for (const pages of folders.peek().values()) pages.close();
    },
  };
}

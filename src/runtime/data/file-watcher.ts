/**
 * Watches files for automatic configuration reload.
 *
 * Watches the parent directories, because editors and deployments replace files or switch symlinks. An event only
 * triggers a comparison of file metadata. Periodic polling catches changes that the file system does not report.
 */
import { watch, type FSWatcher } from "node:fs";
import { readdir, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { coalesce } from "../../lib/async/coalesce.ts";
import type { Clock } from "../../lib/clock.ts";

/** Debounce delay. Source: Consul's `AutoReloadConfigCoalesceInterval`. */
const debounceMs = 1_000;
const pollIntervalMs = 10_000;

export interface FileWatch extends Disposable {
  /** Resolves when the comparisons that have begun are complete. */
  settled(): Promise<void>;
}

interface WatchOptions {
  readonly clock: Clock;
  readonly changed: () => void;
  /** Further paths, watched with their subdirectories. One that is created later is only polled. */
  readonly trees?: readonly string[];
}

/** Calls `changed` shortly after a file or directory in `paths` changes, until disposed. */
export async function watchFiles(
  paths: readonly string[],
  { clock, changed, trees = [] }: WatchOptions,
): Promise<FileWatch> {
  const allPaths = async (): Promise<readonly string[]> => [...paths, ...(await withSubdirectories(trees))];
  const initial = await allPaths();
  let seen = await fingerprint(initial);
  let comparing = Promise.resolve();
  let settling: Disposable | undefined;
  let timer: Disposable | undefined;
  let isOver = false;

  const compare = coalesce(async () => {
    const now = await fingerprint(await allPaths());
    if (isOver || now === seen) return;
    seen = now;
    changed();
  });
  const check = (): void => {
    settling = undefined;
    comparing = compare();
  };

  const onActivity = (): void => {
    if (!isOver) settling ??= clock.after(debounceMs, check);
  };
  const scheduleCheck = (): void => {
    timer = clock.after(pollIntervalMs, () => {
      onActivity();
      scheduleCheck();
    });
  };

  const folders = new Set<string>();
  for (const path of initial) folders.add((await filesIn(path)) === undefined ? dirname(path) : path);
  const watchers = [...folders].flatMap((folder) => openWatcher(folder, onActivity));
  scheduleCheck();

  return {
    settled: () => comparing,
    [Symbol.dispose]: () => {
      isOver = true;
      for (const watcher of watchers) watcher.close();
      settling?.[Symbol.dispose]();
      timer?.[Symbol.dispose]();
    },
  };
}

/** A directory that cannot be watched is only polled. */
function openWatcher(folder: string, onActivity: () => void): readonly FSWatcher[] {
  try {
    const watcher = watch(folder, { persistent: false }, onActivity);
    watcher.on("error", () => watcher.close());
    return [watcher];
  } catch {
    return [];
  }
}

/** Returns `undefined` unless `path` is a readable directory. */
async function filesIn(path: string): Promise<readonly string[] | undefined> {
  const names = await readdir(path).catch(() => undefined);
  return names?.sort().map((name) => join(path, name));
}

/** Lists `paths` and the directories below them. Follows no nested symlink. */
export async function withSubdirectories(paths: readonly string[]): Promise<readonly string[]> {
  const found = new Set(paths);
  for (const path of found) {
    for (const entry of await readdir(path, { withFileTypes: true }).catch(() => [])) {
      if (entry.isDirectory()) found.add(join(path, entry.name));
    }
  }
  return [...found].sort();
}

/** Changes when a file is written, replaced, added or removed. Holds one thread of the pool at a time. */
async function fingerprint(paths: readonly string[]): Promise<string> {
  const stamps: unknown[] = [];
  for (const path of paths) {
    for (const file of (await filesIn(path)) ?? [path]) {
      const found = await stat(file).catch(() => undefined);
      stamps.push([file, found?.ino, found?.size, found?.mtimeMs]);
    }
  }
  return JSON.stringify(stamps);
}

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

/** Calls `changed` shortly after a file or directory in `paths` changes, until disposed. */
export async function watchFiles(
  paths: readonly string[],
  { clock, changed }: { readonly clock: Clock; readonly changed: () => void },
): Promise<FileWatch> {
  let seen = await fingerprint(paths);
  let comparing = Promise.resolve();
  let settling: Disposable | undefined;
  let timer: Disposable | undefined;
  let isOver = false;
  const compare = coalesce(async () => {
    const now = await fingerprint(paths);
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
  for (const path of paths) folders.add((await filesIn(path)) === undefined ? dirname(path) : path);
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

/** Changes when a file is written, replaced, added or removed. Holds one thread of the pool at a time. */
async function fingerprint(paths: readonly string[]): Promise<string> {
  const stamps: unknown[] = [];
  for (const path of paths)
    for (const file of (await filesIn(path)) ?? [path]) {
      const found = await stat(file).catch(() => undefined);
      stamps.push([file, found?.ino, found?.size, found?.mtimeMs]);
    }
  return JSON.stringify(stamps);
}

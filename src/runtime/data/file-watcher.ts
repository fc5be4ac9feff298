/**
 * Watches files for automatic configuration reload.
 *
 * Watches the parent directories, because editors and deployments replace files or switch symlinks. An event only
 * triggers a comparison of file metadata. Periodic polling catches changes that the file system does not report.
 */
import { readdirSync, statSync, watch, type FSWatcher } from "node:fs";
import { dirname, join } from "node:path";
import type { Clock } from "../../lib/clock.ts";

/** Debounce delay. Source: Consul's `AutoReloadConfigCoalesceInterval`. */
const debounceMs = 1_000;
const pollIntervalMs = 10_000;

/** Calls `changed` shortly after a file or directory in `paths` changes, until disposed. */
export function watchFiles(
  paths: readonly string[],
  { clock, changed }: { readonly clock: Clock; readonly changed: () => void },
): Disposable {
  let seen = fingerprint(paths);
  let settling: Disposable | undefined;
  let timer: Disposable | undefined;
  let isOver = false;
  const check = (): void => {
    settling = undefined;
    const now = fingerprint(paths);
    if (now === seen) return;
    seen = now;
    changed();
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
  const folders = new Set(paths.flatMap((path) => (isFolder(path) ? [path] : [dirname(path)])));
  const watchers = [...folders].flatMap((folder) => openWatcher(folder, onActivity));
  scheduleCheck();
  return {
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

function isFolder(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
}

/** Changes when a file is written, replaced, added or removed. */
function fingerprint(paths: readonly string[]): string {
  const files = paths.flatMap((path) => {
    if (!isFolder(path)) return [path];
    try {
      return readdirSync(path)
        .sort()
        .map((name) => join(path, name));
    } catch {
      return [path];
    }
  });
  const stamps = files.map((file) => {
    try {
      const { ino, size, mtimeMs } = statSync(file);
      return [file, ino, size, mtimeMs];
    } catch {
      return [file];
    }
  });
  return JSON.stringify(stamps);
}

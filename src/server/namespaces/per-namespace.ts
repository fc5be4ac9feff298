/** Runs leader routines once for each namespace, from its creation until it is marked for deletion. */
import { foldNamespace } from "../../domain/namespaces.ts";
import { listNamespaces } from "../../state/namespaces/table.ts";
import { WatchSet } from "../../state/store/watch.ts";
import type { RootContext } from "../context.ts";
import { contextIn } from "./binding.ts";

export interface Routine {
  start(): void;
  stop(): void;
}

/** `create` gets a context that is bound to the namespace. */
export function perNamespace(
  root: RootContext,
  create: (context: RootContext) => readonly Routine[],
): Routine {
  const running = new Map<string, readonly Routine[]>();
  let watching: Disposable | undefined;

  const keepOnly = (names: ReadonlySet<string>): void => {
    for (const [name, routines] of running) {
      if (names.has(name)) continue;
      running.delete(name);
      for (const routine of routines) routine.stop();
    }
  };

  const update = (): void => {
    const watch = new WatchSet();
    const live = listNamespaces(root.store.recording(watch)).filter(({ DeletedAt }) => DeletedAt === 0);
    watching = root.store.watches.watch(watch, () => {
      // A restore may have stopped this leader earlier in the same commit.
      if (watching === current) update();
    });
    const current = watching;

    keepOnly(new Set(live.map(({ Name }) => Name)));
    for (const { Name } of live) {
      if (running.has(Name)) continue;
      const routines = create(contextIn(root, foldNamespace(Name)));
      running.set(Name, routines);
      for (const routine of routines) routine.start();
    }
  };

  const stop = (): void => {
    watching?.[Symbol.dispose]();
    watching = undefined;
    keepOnly(new Set());
  };

  return {
    start: () => {
      stop();
      update();
    },
    stop,
  };
}

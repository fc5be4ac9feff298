/**
 * Returns a function that runs `work`, at most once at a time. Calls during a run share the next one, so no caller gets
 * a result from before its call. File calls on a hung volume thus hold one thread of the pool.
 */
export function coalesce<T>(work: () => Promise<T>): () => Promise<T> {
  let running: Promise<T> | undefined;
  let next: Promise<T> | undefined;

  const start = (): Promise<T> => {
    next = undefined;
    running = work().finally(() => {
      running = undefined;
    });
    return running;
  };

  return () => {
    if (next !== undefined) return next;
    if (running === undefined) return start();

    next = running.then(start, start);
    return next;
  };
}

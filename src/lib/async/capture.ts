/** Waits for `work`, and returns a function that returns its result or throws its error. */
export function capture<T>(work: Promise<T>): Promise<() => T> {
  return work.then(
    (value) => () => value,
    (error: unknown) => () => {
      throw error;
    },
  );
}

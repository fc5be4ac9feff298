import type { Source } from "./dependencies.ts";

/** Returns a source that projects another source's value. `recover` may give a value in place of an error. */
export function mapped<A, B>(
  { hold, ...rest }: Source<A>,
  part: (source: A) => B,
  recover?: (error: unknown) => B | undefined,
): Source<B> {
  return {
    ...rest,
    hold: (changed) => {
      const held = hold(changed);
      let source: A | undefined;
      let taken: B | undefined;

      return {
        // Memoized, so that changes can be detected by identity.
        get reply() {
          if (held.reply !== undefined && held.reply !== source) taken = part(held.reply);
          source = held.reply;
          return taken === undefined ? recover?.(held.error) : taken;
        },
        get error() {
          return recover?.(held.error) === undefined ? held.error : undefined;
        },
        get ageMs() {
          return held.ageMs;
        },
        get isFiltered() {
          return held.isFiltered;
        },
        [Symbol.dispose]: () => held[Symbol.dispose](),
      };
    },
  };
}

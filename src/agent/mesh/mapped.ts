import type { Source } from "./dependencies.ts";

/** Returns a source that projects another source's value. */
export function mapped<A, B>({ key, hold }: Source<A>, part: (source: A) => B): Source<B> {
  return {
    key,
    hold: (changed) => {
      const held = hold(changed);
      let source: A | undefined;
      let taken: B | undefined;
      return {
        // Memoized, so that changes can be detected by identity.
        get reply() {
          if (held.reply !== undefined && held.reply !== source) taken = part(held.reply);
          source = held.reply;
          return taken;
        },
        get error() {
          return held.error;
        },
        [Symbol.dispose]: () => held[Symbol.dispose](),
      };
    },
  };
}

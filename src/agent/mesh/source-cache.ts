import type { Source } from "./dependencies.ts";

/** Far more than the proxies of one token use. An evicted source is simply recreated. */
const sourcesMax = 10_000;

/** Memoizes sources. A proxy rereads all its sources on each change, and many proxies share them. */
export class SourceCache {
  readonly #sources = new Map<string, Source<unknown>>();

  /** `make` is called once for each name. */
  get<R>(name: string, make: () => Source<R>): Source<R> {
    const found = this.#sources.get(name);
    if (found !== undefined) return found as Source<R>;
    if (this.#sources.size >= sourcesMax) this.#sources.clear();
    const made = make();
    this.#sources.set(name, made);
    return made;
  }
}

/** Names and prunes the rotated files of a log: `{stem}-{unix nanoseconds}{extension}`, as in Consul. */
import { readdir, rm } from "node:fs/promises";
import { basename, dirname, extname, join } from "node:path";

export class RotatedFiles {
  readonly #folder: string;
  readonly #prefix: string;
  readonly #extension: string;
  #lastNs = 0n;

  constructor(path: string) {
    this.#folder = dirname(path);
    this.#extension = extname(path);
    this.#prefix = `${basename(path, this.#extension)}-`;
  }

  /** Returns a path that sorts after all known ones, also within one millisecond and after the clock steps back. */
  nextPath(wallMs: number): string {
    const nowNs = BigInt(Math.floor(wallMs)) * 1_000_000n;
    this.#lastNs = nowNs > this.#lastNs ? nowNs : this.#lastNs + 1_000n;
    return this.#pathOf(String(this.#lastNs).padStart(19, "0"));
  }

  /** Removes all but the newest `count` files. */
  async prune(count: number): Promise<void> {
    const stamps = await this.#list();
    const surplus = stamps.slice(0, Math.max(0, stamps.length - count));
    await Promise.all(surplus.map((stamp) => rm(this.#pathOf(stamp), { force: true })));
  }

  /** Returns the newest file, and the time in its name. */
  async newest(): Promise<{ readonly path: string; readonly wallMs: number } | undefined> {
    const stamp = (await this.#list()).at(-1);
    if (stamp === undefined) return undefined;
    return { path: this.#pathOf(stamp), wallMs: Number(BigInt(stamp) / 1_000_000n) };
  }

  /** Lists the stamps, oldest first. Other names, such as `consul-template.log`, do not count. */
  async #list(): Promise<readonly string[]> {
    const stamps = (await readdir(this.#folder))
      .filter((name) => name.startsWith(this.#prefix) && name.endsWith(this.#extension))
      .map((name) => name.slice(this.#prefix.length, name.length - this.#extension.length))
      .filter((stamp) => /^\d{19}$/u.test(stamp))
      .sort();
    const newestNs = BigInt(stamps.at(-1) ?? 0);
    if (newestNs > this.#lastNs) this.#lastNs = newestNs;
    return stamps;
  }

  #pathOf(stamp: string): string {
    return join(this.#folder, `${this.#prefix}${stamp}${this.#extension}`);
  }
}

import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import type { Member, MemberPool } from "../../ports/members.ts";
import { foldName } from "../../state/store/fold-name.ts";

/**
 * Indexes the running members by their node in the catalog, which ignores the case of names. Gossip does not, so `WEB1`
 * and `web1` are two members with one node. Reads the pool once, and then follows its events.
 */
export class LiveNames implements Disposable {
  readonly #spellings = new Map<string, Set<string>>();
  readonly #listening: Disposable;

  constructor(pool: Pick<MemberPool, "members" | "onMember">) {
    // A leaving member can return to alive without an event.
    const isRunning = ({ status }: Member): boolean => status === "alive" || status === "leaving";
    for (const member of pool.members()) if (isRunning(member)) this.#add(member.name);
    this.#listening = pool.onMember(({ kind, member }) => {
      if (kind !== "reap" && isRunning(member)) this.#add(member.name);
      else this.#remove(member.name);
    });
  }

  /** Reports whether a running member has this name in another case. */
  hasOtherSpelling(name: string): boolean {
    return [...(this.#spellings.get(foldName(name)) ?? [])].some((one) => one !== name);
  }

  [Symbol.dispose](): void {
    this.#listening[Symbol.dispose]();
  }

  #add(name: string): void {
    getOrCreate(this.#spellings, foldName(name), () => new Set()).add(name);
  }

  #remove(name: string): void {
    const spellings = this.#spellings.get(foldName(name));
    spellings?.delete(name);
    if (spellings?.size === 0) this.#spellings.delete(foldName(name));
  }
}

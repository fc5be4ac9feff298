import { assert } from "../../lib/assert.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";

/** Named sets, each of which knows its latest member. */
export class Groups<T> {
  readonly #groups = new Map<string, { readonly members: Set<T>; latest: T | undefined }>();

  /** Returns the member that was added last, or another one if that has left. */
  latest(name: string): T | undefined {
    return this.#groups.get(name)?.latest;
  }

  add(name: string, member: T): void {
    const group = getOrCreate(this.#groups, name, () => ({ members: new Set<T>(), latest: member }));
    group.members.add(member);
    group.latest = member;
  }

  delete(name: string, member: T): void {
    const group = this.#groups.get(name);
    assert(group?.members.has(member) === true, "a member leaves its group once");
    group.members.delete(member);
    if (group.latest === member) [group.latest] = group.members;
    if (group.members.size === 0) this.#groups.delete(name);
  }
}

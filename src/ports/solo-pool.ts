import type { Member, MemberPool } from "./members.ts";

/** A static single-member pool, for agents without gossip and for tests. */
export function soloPool(member: Member): MemberPool {
  return {
    members: () => [member],
    localMember: () => member,
    onMember: () => ({ [Symbol.dispose]: () => undefined }),
  };
}

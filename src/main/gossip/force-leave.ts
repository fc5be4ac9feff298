/** Marks failed members as left in both pools. Source: Consul's RemoveFailedNode. */
import { ProconsulError } from "../../lib/errors.ts";
import type { MemberPool } from "../../ports/members.ts";

/** No pool has such a member. */
export class UnknownMemberError extends ProconsulError {
  readonly code = "unknown-member";
  constructor(name: string) {
    super(`agent: No node found with name '${name}'`);
  }
}

interface ForceLeavePool extends Pick<MemberPool, "members"> {
  forceLeave(name: string, prune: boolean): Promise<void>;
}

export interface ForcedLeave {
  /** The LAN name, optionally with `.datacenter`. With `wanOnly`, the exact WAN name. */
  readonly name: string;
  readonly datacenter: string;
  readonly wanOnly: boolean;
  /** Removes the member from the list immediately. */
  readonly prune: boolean;
}

/** Rejects with `UnknownMemberError` or the pool's error. */
export async function forceLeave(
  { lan, wan }: { readonly lan: ForceLeavePool; readonly wan: ForceLeavePool | undefined },
  { name, datacenter, wanOnly, prune }: ForcedLeave,
): Promise<void> {
  const suffix = `.${datacenter}`;
  const wanName = wanOnly || name.endsWith(suffix) ? name : name + suffix;
  const inLan = !wanOnly && (await leaveOne(lan, name, prune));
  const inWan = wan !== undefined && (await leaveOne(wan, wanName, prune));
  if (!inLan && !inWan) throw new UnknownMemberError(name);
}

async function leaveOne(pool: ForceLeavePool, name: string, prune: boolean): Promise<boolean> {
  if (!pool.members().some((member) => member.name === name)) return false;
  await pool.forceLeave(name, prune);
  return true;
}

/** Removes a member from each pool that has it. */
export async function pruneMember(
  { lan, wan }: Parameters<typeof forceLeave>[0],
  name: string,
  datacenter: string,
): Promise<void> {
  await Promise.all([leaveOne(lan, name, true), wan && leaveOne(wan, `${name}.${datacenter}`, true)]);
}

/** Storage of the changes of ACL objects. See docs/internals/state-machine.md. */
import type { Grant } from "../../domain/acl-grants.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { OrderedMap } from "../../lib/collections/ordered-map.ts";
import type { AclChange } from "../../wire/structs/activity/records.ts";
import { Cell } from "../store/cell.ts";
import { HistoryLog } from "../store/history-log.ts";
import type { Scope } from "../store/scope.ts";

/** Limit of each of the two logs. The FSM applies it, so a change to it needs a new feature level. */
export const aclLogBytesMax = 2 * 1024 * 1024;

/** Memory of an entry and of a grant, without the text. */
const overheadBytes = 256;
const grantBytes = 48;

function bytesOfGrants(grants: readonly Grant[] | null): number {
  return grants?.reduce((sum, { Value, ID }) => sum + grantBytes + 2 * (Value.length + ID.length), 0) ?? 0;
}

export function bytesOfAclChange({ ID, Name, AuthMethod, Added, Removed, Kept }: AclChange): number {
  const grants = bytesOfGrants(Added) + bytesOfGrants(Removed) + bytesOfGrants(Kept);
  return overheadBytes + 2 * (ID.length + Name.length + AuthMethod.length) + grants;
}

/** Orders the tokens that have had one accessor ID by their creation. */
function tokenKey(accessorId: string, createIndex: number): string {
  return `${accessorId.toLowerCase()} ${String(createIndex).padStart(16, "0")}`;
}

class AclLog extends HistoryLog<AclChange> {
  /** The last entry of each token that was deleted, or whose end is not recorded. */
  #tokens = new OrderedMap<AclChange>();

  clone(): AclLog {
    const copy = new AclLog();
    this.shareWith(copy);
    copy.#tokens = this.#tokens.clone();
    return copy;
  }

  /** Returns the last entry of the token that had the accessor ID at an index. IDs can be reused. */
  tokenAt(accessorId: string, index: number): AclChange | undefined {
    const entry = this.#tokens.lastBefore(tokenKey(accessorId, index + 1));
    if (entry?.ID.toLowerCase() !== accessorId.toLowerCase()) return undefined;
    return entry.Operation === "login" || index <= entry.Index ? entry : undefined;
  }

  protected get bytesMax(): number {
    return aclLogBytesMax;
  }

  protected bytesOf(entry: AclChange): number {
    return bytesOfAclChange(entry);
  }

  protected override count(entry: AclChange): void {
    super.count(entry);
    const { Kind, Operation, ID, CreateIndex } = entry;
    const isLast = Operation === "login" || (Operation === "delete" && Kind === "token");
    if (isLast) this.#tokens.set(tokenKey(ID, CreateIndex), entry);
  }

  override replace(entries: AclChange[]): SlicedWork<void> {
    this.#tokens = new OrderedMap();
    return super.replace(entries);
  }

  /** Groups the entries by auth method, or else by author, and evicts the oldest of the largest group. */
  retained(entries: readonly AclChange[], bytesMax = Infinity): AclChange[] {
    const groups = new Map<string, number>();
    const ranked = entries.toReversed().map((entry) => {
      const group = entry.AuthMethod === "" ? entry.Stamp.AccessorID : `method ${entry.AuthMethod}`;
      const bytes = this.bytesOf(entry);
      const newerBytes = groups.get(group) ?? 0;
      groups.set(group, newerBytes + bytes);
      return { entry, bytes, newerBytes, isRetained: false };
    });

    let bytesLeft = bytesMax;
    for (const one of ranked.toSorted((a, b) => a.newerBytes - b.newerBytes)) {
      bytesLeft -= one.bytes;
      if (bytesLeft < 0) break;
      one.isRetained = true;
    }
    return ranked
      .filter(({ isRetained }) => isRetained)
      .map(({ entry }) => entry)
      .reverse();
  }
}

/** Tokens have a log of their own, so that no compaction for them evicts another object's change. */
export const tokenChanges = new Cell("token-activity", "scope", () => new AclLog());
export const aclObjectChanges = new Cell("acl-activity", "scope", () => new AclLog());
export const aclLogs = [aclObjectChanges, tokenChanges] as const;

export function aclActivityIndex(scope: Scope): number {
  return Math.max(...aclLogs.map((log) => log.read(scope).last?.Index ?? 0));
}

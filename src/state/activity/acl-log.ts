/** Storage of the changes of ACL objects. See docs/internals/state-machine.md. */
import type { Grant } from "../../domain/acl-grants.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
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
  let bytes = 0;
  for (const { Value, ID } of grants ?? []) bytes += grantBytes + 2 * (Value.length + ID.length);
  return bytes;
}

export function bytesOfAclChange(entry: AclChange): number {
  const { ID, Name, AuthMethod, AuthorMethod, Added, Removed, Kept } = entry;
  const grants = bytesOfGrants(Added) + bytesOfGrants(Removed) + bytesOfGrants(Kept);
  return overheadBytes + 2 * (ID.length + Name.length + AuthMethod.length + AuthorMethod.length) + grants;
}

/** Each login has an accessor ID of its own, so logins and their writes count toward their auth method. */
function groupOf({ AuthMethod, AuthorMethod, Stamp }: AclChange): string {
  if (AuthMethod !== "") return `method ${AuthMethod}`;
  return AuthorMethod === "" ? Stamp.AccessorID : `logins of ${AuthorMethod}`;
}

class AclLog extends HistoryLog<AclChange> {
  /**
   * The deletions and logins among the first `#indexedLength` entries, by accessor ID. Readers fill it, since its
   * upkeep would slow each login down. A clone starts without it.
   */
  readonly #tokens = new Map<string, AclChange[]>();
  #indexedLength = 0;

  clone(): AclLog {
    const copy = new AclLog();
    this.shareWith(copy);
    return copy;
  }

  /** Returns the last entry of the token that had the accessor ID at an index. IDs can be reused. */
  tokenAt(accessorId: string, index: number): AclChange | undefined {
    const last = this.#entriesOf(accessorId).findLast(({ CreateIndex }) => CreateIndex <= index);
    return last?.Operation === "login" || index <= (last?.Index ?? 0) ? last : undefined;
  }

  loginOf(accessorId: string, createIndex: number): AclChange | undefined {
    return this.#entriesOf(accessorId).find(({ Index }) => Index === createIndex);
  }

  #entriesOf(accessorId: string): readonly AclChange[] {
    for (; this.#indexedLength < this.length; this.#indexedLength += 1) {
      const entry = this.at(this.#indexedLength);
      if (entry.Operation !== "login" && entry.Operation !== "delete") continue;
      this.#tokens.getOrInsertComputed(entry.ID.toLowerCase(), () => []).push(entry);
    }
    return this.#tokens.get(accessorId.toLowerCase()) ?? [];
  }

  protected get bytesMax(): number {
    return aclLogBytesMax;
  }

  protected bytesOf(entry: AclChange): number {
    return bytesOfAclChange(entry);
  }

  override replace(entries: AclChange[]): SlicedWork<void> {
    this.#tokens.clear();
    this.#indexedLength = 0;
    return super.replace(entries);
  }

  /** Evicts the oldest entries of the largest groups. */
  retained(entries: readonly AclChange[], bytesMax = Infinity): AclChange[] {
    const groups = new Map<string, number>();
    const ranked = entries.toReversed().map((entry) => {
      const group = groupOf(entry);
      const bytes = this.bytesOf(entry);
      const groupBytes = (groups.get(group) ?? 0) + bytes;
      groups.set(group, groupBytes);
      return { entry, bytes, groupBytes, isRetained: false };
    });

    let bytesLeft = bytesMax;
    for (const one of ranked.toSorted((a, b) => a.groupBytes - b.groupBytes)) {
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

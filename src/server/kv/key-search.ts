/** An incremental search of the keys under a prefix. The state may change between steps. */
import type { Authorizer } from "../../acl/authorizer.ts";
import { displayText, type ByteString } from "../../lib/bytes/byte-string.ts";
import { afterPrefix } from "../../lib/collections/ordered-map.ts";
import { folderState, keyState, scanKeys } from "../../state/kv/find.ts";
import type { KeyState, DirEntry, FoundKeys, KeyFindRequest } from "../../wire/kv/structs.ts";
import type { Scope } from "../../state/store/scope.ts";
import { permits } from "../../acl/declared-checks.ts";
import { keyRead } from "../../wire/acl/row-checks.ts";

/** Limits on the keys and bytes that one search scans. */
export interface SearchLimits {
  readonly keysMax: number;
  readonly valueBytesMax: number;
  /**
   * Work units per step, about a few milliseconds. One key or `bytesPerWork` value bytes is one unit. Elapsed time is
   * not used, because it also advances while the process is descheduled.
   */
  readonly workPerStep: number;
}
export const defaultSearchLimits: SearchLimits = {
  keysMax: 1_000_000,
  valueBytesMax: 64 * 1024 * 1024,
  workPerStep: 2048,
};

/** Bytes of a value that count as one key. */
const bytesPerWork = 256;
/** A page ends once its values exceed this size. */
const responseBytesMax = 8 * 1024 * 1024;

/** The reason a walk stopped. After `folder` or `pause`, more keys may follow. */
type Stop = "end" | "folder" | "pause";

type Found = Pick<FoundKeys, "Keys" | "Entries" | "Total" | "Next" | "IsCutOff">;

const utf8 = new TextDecoder();

export class KeySearch {
  readonly #store: Scope;
  readonly #request: KeyFindRequest;
  readonly #authorizer: Authorizer;
  readonly #limits: SearchLimits;
  readonly #words: readonly string[];
  /** The first page counts all rows, unless search words make that slow. */
  readonly #isCounting: boolean;
  readonly #rows: KeyState[] = [];
  readonly #entries: DirEntry[] = [];
  /** The next key to scan. */
  #cursor: string;
  /** The last scanned key or its folder, and whether it is in the result. */
  #last = "" as ByteString;
  #isListed = false;
  #scanned = 0;
  #valueBytes = 0;
  #responseBytes = 0;
  #work = 0;
  #total = 0;
  #next = "" as ByteString;
  #isCutOff = false;

  constructor(
    scope: Scope,
    request: KeyFindRequest,
    { authorizer, limits }: { readonly authorizer: Authorizer; readonly limits: SearchLimits },
  ) {
    this.#store = scope;
    this.#request = request;
    this.#authorizer = authorizer;
    this.#limits = limits;
    this.#words = (request.Words ?? []).map((word) => word.toLowerCase());
    this.#isCounting = this.#words.length === 0 && request.After === "";
    this.#cursor = startOf(request);
  }

  /** Runs one step. Returns true when the search is complete. */
  step(): boolean {
    this.#work = 0;
    for (;;) {
      const stop = this.#walk();
      if (stop !== "folder") return stop === "end";
      if (this.#work >= this.#limits.workPerStep) return false;
    }
  }

  found(): Found {
    const { WithValues } = this.#request;
    return {
      Keys: WithValues ? null : this.#rows,
      Entries: WithValues ? this.#entries : null,
      Total: this.#isCounting && !this.#isCutOff ? this.#total : 0,
      Next: this.#next,
      IsCutOff: this.#isCutOff,
    };
  }

  /** Scans keys in order and stops at the first key of a folder, so that the rest of it can be skipped. */
  #walk(): Stop {
    let stop: Stop = "end";
    const from = { prefix: this.#request.Prefix, cursor: this.#cursor, isLocked: this.#request.Locked };
    scanKeys(this.#store, from, (entry) => {
      const found = this.#examine(entry);
      stop = found ?? "end";
      return found === undefined;
    });
    return stop;
  }

  /** Examines one entry. Returns a reason to stop, or `undefined` to continue. */
  #examine(entry: DirEntry): Stop | undefined {
    this.#work += 1;
    // Hidden keys count towards no limit: the cutoff position would reveal their names and values.
    if (!permits(this.#authorizer, keyRead, entry.Key)) return this.#pauseBehind(entry);
    if (this.#isAtLimit()) {
      this.#isCutOff = true;
      // A page that filled up earlier keeps its own cursor.
      if (this.#next === "") this.#next = this.#last;
      return "end";
    }
    this.#scanned += 1;
    this.#isListed = this.#words.length === 0 || this.#hasWords(entry);
    const folder = this.#isListed ? this.#folderOf(entry) : "";
    this.#last = folder === "" ? entry.Key : folder;
    if (this.#isListed && !this.#take(entry, folder)) return "end";
    if (folder !== "") {
      const behind = afterPrefix(folder);
      if (behind === undefined) return "end";
      this.#cursor = behind;
      return "folder";
    }
    return this.#pauseBehind(entry);
  }

  /** Ends the step if its work is used up. */
  #pauseBehind(entry: DirEntry): Stop | undefined {
    if (this.#work < this.#limits.workPerStep) return undefined;
    this.#cursor = `${entry.Key}\u0000`;
    return "pause";
  }

  /** Delays the cutoff after an unmatched key that ends in the separator: the next page would treat it as a folder. */
  #isAtLimit(): boolean {
    const { keysMax, valueBytesMax } = this.#limits;
    if (this.#scanned < keysMax && this.#valueBytes < valueBytesMax) return false;
    const { Separator } = this.#request;
    return this.#isListed || Separator === "" || !this.#last.endsWith(Separator);
  }

  #hasWords({ Key, Value }: DirEntry): boolean {
    const { Prefix, InValues } = this.#request;
    const name = displayText(Key.slice(Prefix.length) as ByteString).toLowerCase();
    if (!InValues || Value === null) return this.#words.every((word) => name.includes(word));
    const others = this.#words.filter((word) => !name.includes(word));
    if (others.length === 0) return true;
    this.#valueBytes += Value.length;
    this.#work += Value.length / bytesPerWork;
    const text = utf8.decode(Value).toLowerCase();
    return others.every((word) => text.includes(word));
  }

  /** Returns the folder that a key is listed as, or "" for the key itself. */
  #folderOf({ Key }: DirEntry): ByteString | "" {
    const { Prefix, Separator } = this.#request;
    const at = Separator === "" ? -1 : Key.indexOf(Separator, Prefix.length);
    return (at < 0 ? "" : Key.slice(0, at + Separator.length)) as ByteString;
  }

  /** Adds a match to the result. Returns true if the search continues. */
  #take(entry: DirEntry, folder: ByteString | ""): boolean {
    this.#total += 1;
    const { Limit, WithValues } = this.#request;
    const count = this.#rows.length;
    if (count >= Limit || this.#responseBytes >= responseBytesMax) {
      if (count > 0) this.#next = (this.#rows[count - 1] as KeyState).Key;
      return this.#isCounting;
    }
    this.#rows.push(folder === "" ? keyState(entry) : folderState(folder));
    if (!WithValues) return true;
    this.#entries.push(entry);
    this.#responseBytes += entry.Value?.length ?? 0;
    return true;
  }
}

/** Returns the start key: after `After`, or after its whole subtree if it is a folder. */
function startOf({ Prefix, After, Separator }: KeyFindRequest): string {
  if (After === "") return Prefix;
  const isFolder = Separator !== "" && After.length > Prefix.length && After.endsWith(Separator);
  const start = isFolder ? (afterPrefix(After) ?? After) : `${After}\u0000`;
  return start < Prefix ? Prefix : start;
}

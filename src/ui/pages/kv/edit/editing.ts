/** Edit session of one key: reconciles the draft with concurrent changes on the agent. */
import { computed, signal, type ReadonlySignal } from "@preact/signals";
import type { KvPair } from "../../../../client/kv/kv.ts";
import {
  toEditorContent,
  encodeEditorContent,
  parseFlags,
  editStateOf,
  withoutOriginal,
  withoutValue,
  type Content,
  type EditState,
  type EditorContent,
} from "../../../model/kv/draft.ts";
import { sameBytes } from "../../../model/bytes.ts";
import { mergeTexts, type MergeNames } from "../../../model/kv/merge.ts";
import type { Drafts } from "../../../model/kv/stored-draft.ts";
import { bytesOfText } from "../../../model/kv/text-bytes.ts";
import { formOf } from "../../../model/kv/value.ts";
import { keySave, type KeyContent } from "../../../writers/keys.ts";
import type { Perform } from "../../../writes/use-write.ts";

/** `clash` means a concurrent write, and preserves both versions. `equal` means one of the same content. */
export type Saved = "saved" | "clash" | "equal";

export interface SaveTarget extends Pick<KeyContent, "ttlMs"> {
  readonly key: string;
}

export interface EditingParts {
  readonly drafts: Drafts;
  /** Storage key of the draft: the key itself, or a placeholder for a new key. */
  readonly slot: string;
  readonly pair: KvPair | undefined;
  /** True in the form of a new key, whose name can change. Its stored draft is then based on no entry. */
  readonly isUnnamed?: boolean;
}

const empty = new Uint8Array();
/** Save attempts. Acquiring a lock advances only the index, so a failed check-and-set is retried. */
const triesMax = 3;

/** Edits one key, starting from its stored draft or else from its current value. */
export class Editing {
  readonly #parts: EditingParts;
  readonly #writing;
  readonly #revision = signal(0);
  readonly #flags;
  readonly #now;
  /** Content when editing began, or when it was last reconciled with the agent. */
  readonly #base;
  readonly #expiresAtMs;
  readonly #isPersistent = signal(true);
  readonly #heldIndex;
  readonly #isPurged;
  readonly #undoRevision = signal(0);
  /** True from a write until its response, so it stays true if that is lost. */
  #mayBeApplied = false;
  /** Content to save; `undefined` while the value or flags are invalid. */
  readonly mine: ReadonlySignal<Content | undefined>;
  readonly editState: ReadonlySignal<EditState>;

  constructor(parts: EditingParts) {
    const { drafts, slot, pair } = parts;
    const draft = drafts.get(slot);
    this.#parts = parts;
    this.#writing = signal(draft?.writing ?? toEditorContent(pair?.Value ?? empty));
    this.#flags = signal(draft?.flags ?? String(pair?.Flags ?? 0n));
    this.#now = signal(pair);
    this.#base = signal(draft === undefined ? contentOf(pair) : draft.base);
    this.#expiresAtMs = signal(draft === undefined ? pair?.ExpiresAt : draft.expiresAtMs);
    this.#heldIndex = signal(draft?.index ?? pair?.ModifyIndex);
    this.#isPurged = signal(draft?.isPurged === true);
    this.mine = computed(() => {
      const value = encodeEditorContent(this.#writing.value);
      const flags = parseFlags(this.#flags.value);
      return value === undefined || flags === undefined ? undefined : { value, flags };
    });
    this.editState = computed(() =>
      editStateOf({ base: this.#base.value, mine: this.mine.value, now: contentOf(this.#now.value) }),
    );
  }

  get writing(): ReadonlySignal<EditorContent> {
    return this.#writing;
  }

  /** Revision counter, incremented when anything but typing changes the content. */
  get revision(): ReadonlySignal<number> {
    return this.#revision;
  }

  /** Incremented when the editor must forget its undo history, which holds earlier values. */
  get undoRevision(): ReadonlySignal<number> {
    return this.#undoRevision;
  }

  /** `ModifyIndex` of the oldest entry whose value the base or the undo history may hold, unless it is current. */
  get outdatedIndex(): number | undefined {
    return this.#heldIndex.value === this.#now.value?.ModifyIndex ? undefined : this.#heldIndex.value;
  }

  /** True if the unsaved edits began with a value that has since been purged. */
  get isPurged(): boolean {
    return this.#isPurged.value && !this.isIdle;
  }

  get flags(): ReadonlySignal<string> {
    return this.#flags;
  }

  /** True if there are no unsaved changes. */
  get isIdle(): boolean {
    const editState = this.editState.value;
    if (editState === "saved" || editState === "theirs") return true;
    return this.#now.value === undefined && this.#base.value === undefined && this.#writing.value.text === "";
  }

  /** Current entry on the agent. */
  get now(): ReadonlySignal<KvPair | undefined> {
    return this.#now;
  }

  /** True if the key did not exist when editing began. */
  get isNew(): boolean {
    return this.#base.value === undefined;
  }

  /** Expiry time of the edited version, if the key has since lost it or is gone. */
  get lostExpiryMs(): number | undefined {
    return this.#now.value?.ExpiresAt === undefined ? this.#expiresAtMs.value : undefined;
  }

  /** False if the draft is too large to survive a reload. */
  get isPersistent(): ReadonlySignal<boolean> {
    return this.#isPersistent;
  }

  /** Records typed text. */
  readonly type = (text: string): void => {
    this.#settle();
    this.#writing.value = { ...this.#writing.peek(), text };
  };

  readonly typeFlags = (text: string): void => {
    this.#settle();
    this.#flags.value = text;
  };

  /** Replaces the editor's content. */
  readonly put = (writing: EditorContent): void => {
    this.#settle();
    this.#writing.value = writing;
    this.#revision.value += 1;
  };

  /** Applies a live update. Never replaces the user's edits. Without any, a deletion empties the editor. */
  receive(next: KvPair | undefined): void {
    const known = this.#now.peek();
    if (next !== undefined && known !== undefined && next.ModifyIndex < known.ModifyIndex) return;
    const isUntouched = this.editState.peek() === "saved";
    this.#now.value = next;
    // A write that only removes the TTL is no conflict, so the draft follows it.
    const endsTtl = known?.ExpiresAt !== undefined && this.editState.peek() === "mine";
    if (endsTtl || next?.ExpiresAt !== undefined) this.#expiresAtMs.value = next?.ExpiresAt;
    // The user's own save also arrives as an update and must not reset the editor.
    if (isUntouched && this.editState.peek() !== "saved") this.#take(next);
    this.#heldIndex.value = this.#heldIndex.peek() ?? next?.ModifyIndex;
  }

  /** Erases the earlier values from the base and the undo history, after a purge. Keeps the user's edits. */
  forgetEarlier(): void {
    const [editState, now] = [this.editState.peek(), this.#now.peek()];
    if (editState === "theirs") this.#take(now);
    else if (editState === "saved") this.#rebase(now);
    else if (editState === "both" || now === undefined) {
      this.#base.value = withoutValue(this.#base.peek());
      this.#isPurged.value = true;
    }
    this.#writing.value = withoutOriginal(this.#writing.peek());
    this.#clearUndo(now);
  }

  /** Forgets the entry that a new key's previous name belonged to. */
  rename(): void {
    this.#now.value = undefined;
    this.#heldIndex.value = undefined;
    this.#rebase(undefined);
  }

  /** Saves with check-and-set. Rejects like a request, keeping the draft. */
  async save(perform: Perform, target: SaveTarget): Promise<Saved> {
    for (let tries = 0; tries < triesMax; tries += 1) {
      const wanted = this.mine.peek();
      if (this.editState.peek() === "saved") return this.#mayBeApplied ? "saved" : "equal";
      if (wanted === undefined || this.editState.peek() !== "mine") return "clash";
      if (await this.#write(perform, target, wanted)) return "saved";
    }
    return "clash";
  }

  async #write(perform: Perform, { key, ttlMs }: SaveTarget, wanted: Content): Promise<boolean> {
    const seen = this.#now.peek();
    const isRepeated = this.#mayBeApplied;
    this.#mayBeApplied = true;
    const { isSaved, current } = await perform(keySave, { key, seen }, { ...wanted, ttlMs });
    this.#mayBeApplied = isRepeated && !isSaved;

    this.#now.value = current === "unknown" ? pairWith(wanted, key, seen) : current;
    if (isSaved) {
      this.#base.value = wanted;
      this.#isPurged.value = false;
      this.#expiresAtMs.value = this.#now.peek()?.ExpiresAt;
    }
    return isSaved;
  }

  /** Loads the agent's version into the editor. Returns an undo function. */
  takeTheirs(): () => void {
    const [base, writing, flags] = [this.#base.peek(), this.#writing.peek(), this.#flags.peek()];
    const [expiresAtMs, heldIndex] = [this.#expiresAtMs.peek(), this.#heldIndex.peek()];
    const isPurged = this.#isPurged.peek();
    this.#take(this.#now.peek());
    return () => {
      this.put(writing);
      this.#flags.value = flags;
      this.#base.value = base;
      this.#expiresAtMs.value = expiresAtMs;
      this.#heldIndex.value = heldIndex;
      this.#isPurged.value = isPurged;
    };
  }

  /** Rebases the draft, so that the next save overwrites theirs. An unedited value or unedited flags follow theirs. */
  readonly keepMine = (): void => {
    const [base, mine, theirs] = [this.#base.peek(), this.mine.peek(), this.#now.peek()];
    if (theirs !== undefined && this.editState.peek() === "both") {
      this.#mergeFlags(theirs);
      const hasSameValue = base !== undefined && mine !== undefined && sameBytes(base.value, mine.value);
      if (hasSameValue) this.put(toEditorContent(theirs.Value));
    }
    this.#base.value = contentOf(theirs);
  };

  #mergeFlags(theirs: KvPair | undefined): void {
    const isUntouched = parseFlags(this.#flags.peek()) === (this.#base.peek()?.flags ?? 0n);
    if (theirs !== undefined && isUntouched) this.#flags.value = String(theirs.Flags);
  }

  /** Merges both versions into the editor. Returns the number of conflicts. */
  join(names: MergeNames): number {
    const [before, theirs] = [this.#base.peek(), contentOf(this.#now.peek())].map((one) =>
      formOf(one?.value ?? empty),
    );
    if (before?.kind !== "text" || theirs?.kind !== "text") return 0;
    const mine = this.#writing.peek();
    const versions = { base: before.text, mine: mine.text, theirs: theirs.text };
    const { text, conflictCount } = mergeTexts(versions, names);
    // Follows their line endings and encoding, unless the draft has changed them too.
    const hasBaseForm = sameBytes(bytesOfText(mine.text, mine.textForm), bytesOfText(mine.text, before));

    this.#mergeFlags(this.#now.peek());
    this.#rebase(this.#now.peek());
    this.put({ ...mine, text, textForm: hasBaseForm ? theirs : mine.textForm });
    return conflictCount;
  }

  /** Persists the draft, or deletes it if there are no unsaved changes. */
  readonly keep = (): void => {
    const { drafts, slot, isUnnamed = false } = this.#parts;
    if (this.isIdle) return drafts.drop(slot);
    const origin = {
      base: this.#base.peek(),
      expiresAtMs: this.#expiresAtMs.peek(),
      index: this.#heldIndex.peek(),
      isPurged: this.#isPurged.peek(),
    };
    this.#isPersistent.value = drafts.put(slot, {
      ...(isUnnamed ? { base: undefined } : origin),
      writing: this.#writing.peek(),
      flags: this.#flags.peek(),
      atMs: Date.now(),
    });
  };

  /** Rebases when the editor matches the agent. This is the only way to detect a save whose response was lost. */
  #settle(): void {
    if (this.editState.peek() === "saved") this.#rebase(this.#now.peek());
  }

  #rebase(pair: KvPair | undefined): void {
    this.#base.value = contentOf(pair);
    this.#expiresAtMs.value = pair?.ExpiresAt;
  }

  #take(pair: KvPair | undefined): void {
    this.#rebase(pair);
    this.#flags.value = String(pair?.Flags ?? 0n);
    this.put(toEditorContent(pair?.Value ?? empty));

    // The undo history stays, unless it may hold a deleted or a purged value.
    const heldIndex = this.#heldIndex.peek();
    const wasDeleted = heldIndex !== undefined && (pair === undefined || pair.CreateIndex > heldIndex);
    if (wasDeleted || this.#isPurged.peek()) this.#clearUndo(pair);
    this.#heldIndex.value = this.#heldIndex.peek() ?? pair?.ModifyIndex;
    this.#isPurged.value = false;
  }

  #clearUndo(current: KvPair | undefined): void {
    this.#heldIndex.value = current?.ModifyIndex;
    this.#undoRevision.value += 1;
  }
}

function contentOf(pair: KvPair | undefined): Content | undefined {
  return pair && { value: pair.Value, flags: pair.Flags };
}

/** Builds the expected entry after a write, for use until it is read back. */
function pairWith({ value, flags }: Content, key: string, before: KvPair | undefined): KvPair {
  const none = { CreateIndex: 0, ModifyIndex: 0, LockIndex: 0, Session: "", Namespace: "", Partition: "" };
  return { ExpiresAt: undefined, ...none, ...before, Key: key, Value: value, Flags: flags };
}

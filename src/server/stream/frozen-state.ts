/** The rows of some topics at one index. Subscribers share them, and each reads them with its own permissions. */
import type { Authorizer } from "../../acl/authorizer.ts";
import { SharedWork } from "../../lib/async/shared-work.ts";
import { forEachSliced, isSliced, type MaybeSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import type { RetainedMap } from "../../lib/retention/retention.ts";
import { topicRows, type TopicRow } from "../../state/events/change-events.ts";
import { isReplaced } from "../../state/kv/history.ts";
import type { Scope } from "../../state/store/scope.ts";
import type { StreamEvent } from "../../wire/structs/stream.ts";
import { activityRows } from "../activity/stream-snapshot.ts";
import { eventBytes, keyOf, type Subscription } from "./stream-events.ts";
import { SharedEvent } from "./stream-rows.ts";
import type { NamedTopic } from "./stream-topics.ts";

const pageRowsMax = 64;
/** Size of a reference to a stored row, and of a row that joins several. */
const elementBytes = 64;
const joinedBytes = 256;

/** Consecutive rows of one topic. Their rendering is retained and evicted together. */
interface Page<Rows = readonly TopicRow[]> {
  readonly text: NamedTopic["text"];
  readonly rows: Rows;
}

export interface Position {
  readonly page: number;
  readonly row: number;
}

export const firstPosition: Position = { page: 0, row: 0 };

export interface Chunk {
  readonly events: readonly StreamEvent[];
  /** `undefined` after the last chunk. */
  readonly next: Position | undefined;
}

/** Rises with each change of a row, until the next restore. */
export function versionOf({ changes }: Scope): number {
  return changes.lastIndex + changes.amendments;
}

/** Returns the key of the states that differ only in their version. The rows of `activity` depend on the token. */
export function sharingKeyOf(scope: Scope, topics: readonly NamedTopic[]): string | undefined {
  if (topics.some(({ topic }) => topic.kind === "activity")) return undefined;
  return `${scope.changes.epoch} ${keyOf(scope, topics)}`;
}

export class FrozenState {
  readonly key: string | undefined;
  readonly index: number;
  readonly version: number;
  /** Resolves the captured tables into rows. */
  readonly pages: SharedWork<readonly Page[]>;
  /** Estimated size of the pages so far, without the stored rows and the renderings. */
  bytes = 0;
  readonly #restores: number;
  readonly #purges: number;
  readonly #rendered: RetainedMap<Page, readonly SharedEvent[]>;

  constructor(scope: Scope, { topics, authorizer }: Subscription) {
    this.key = sharingKeyOf(scope, topics);
    this.index = Math.max(1, scope.changes.lastIndex);
    this.version = versionOf(scope);
    this.#restores = scope.changes.epoch;
    this.#purges = scope.changes.purges;
    this.#rendered = scope.retention.map();
    const captured = topics.map(({ text, topic }) => ({ text, rows: topicRows(scope, topic) }));
    const activity = topics.find(({ topic }) => topic.kind === "activity");
    if (activity !== undefined) captured.push({ text: activity.text, rows: activityRows(scope, authorizer) });
    this.pages = new SharedWork(this.#paginate(captured));
  }

  *#paginate(topics: readonly Page<SlicedWork<TopicRow[]>>[]): SlicedWork<readonly Page[]> {
    const pages: Page[] = [];
    for (const topic of topics) {
      const all = yield* topic.rows;
      for (let at = 0; at < all.length; at += pageRowsMax) {
        const rows = all.slice(at, at + pageRowsMax);
        for (const row of rows) this.bytes += bytesOf(row);
        pages.push({ text: topic.text, rows });
        yield;
      }
    }
    return pages;
  }

  /** Renders the readable rows, and ends with the one that reaches `unitsMax` characters. */
  *read(authorizer: Authorizer, from: Position, unitsMax: number): SlicedWork<Chunk> {
    const pages = yield* this.pages.remaining();
    const events: StreamEvent[] = [];
    let { page: at, row } = from;
    let units = 0;
    for (let page = pages[at]; page !== undefined; page = pages[at]) {
      if (units >= unitsMax) return { events, next: { page: at, row } };
      const shared = this.#rendered.get(page) ?? this.#retain(page, yield* sharedEvents(page));
      for (const one of shared.slice(row)) {
        const seen = one.seenBy(authorizer);
        const event = isSliced(seen) ? yield* seen : seen;
        row += 1;
        if (event === undefined) continue;
        events.push(event);
        units += event.Data.length;
        if (units >= unitsMax) break;
        yield;
      }
      this.#retain(page, shared);
      if (row === shared.length) {
        at = at + 1;
        row = 0;
      }
      yield;
    }
    return { events, next: undefined };
  }

  #retain(page: Page, events: readonly SharedEvent[]): readonly SharedEvent[] {
    const bytes = events.reduce((sum, one) => sum + eventBytes + one.renderedUnits, 0);
    this.#rendered.set(page, events, bytes);
    return events;
  }

  /** Tests whether the state was restored since, or a purge may have covered a row on the pages of this range. */
  *isWithdrawn(scope: Scope, from: Position, to: Position | undefined): SlicedWork<boolean> {
    if (scope.changes.epoch !== this.#restores) return true;
    if (scope.changes.purges === this.#purges) return false;
    for (const { rows } of (yield* this.pages.remaining()).slice(from.page, to && to.page + 1)) {
      if (rows.some((row) => mayBePurged(scope, row))) return true;
      yield;
    }
    return false;
  }

  releaseRenderings(): void {
    this.#rendered.clear();
  }
}

function mayBePurged(scope: Scope, { kind, row }: TopicRow): boolean {
  return kind === "activity" || (kind === "key" && row !== undefined && isReplaced(scope, row));
}

function bytesOf({ kind, row }: TopicRow): number {
  if (kind === "service-state") return joinedBytes * (row?.length ?? 1);
  return kind === "key" ? elementBytes : joinedBytes;
}

function* sharedEvents({ text, rows }: Page): SlicedWork<SharedEvent[]> {
  const about = { text, isSnapshot: true };
  const events: SharedEvent[] = [];
  for (const changed of rows) {
    const index = indexOf(changed);
    events.push(new SharedEvent({ index: isSliced(index) ? yield* index : index, changed }, about));
  }
  return events;
}

/** Returns a row's modify index; for composite rows, that of their main parts. */
function indexOf({ kind, row }: TopicRow): MaybeSliced<number> {
  if (row === undefined) return 0;
  if (kind === "config-entry") return row.entry?.ModifyIndex ?? 0;
  if (kind === "instance") return row.Service?.ModifyIndex ?? 0;
  if (kind === "service-state") return highest(row, ({ Service }) => Service?.ModifyIndex ?? 0);
  if (kind === "node-state") return highest(row.Checks ?? [], ({ ModifyIndex }) => ModifyIndex);
  return kind === "transition" || kind === "activity" ? row.Index : row.ModifyIndex;
}

function* highest<T>(parts: readonly T[], indexOfPart: (part: T) => number): SlicedWork<number> {
  let index = 0;
  yield* forEachSliced(parts, (part) => {
    index = Math.max(index, indexOfPart(part));
  });
  yield;
  return index;
}

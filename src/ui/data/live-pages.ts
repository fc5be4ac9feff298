/**
 * Paginated list whose parts are synced independently.
 *
 *     (start, "k"]   ("k", "r"]   ("r", …
 *
 * Each part is its own source with fixed bounds, so a change refetches only the part that contains it. The last part is
 * unbounded and reacts to every later change, because those affect the total count.
 */
import { computed, signal } from "@preact/signals-core";
import type { Change } from "../../client/watch/follow.ts";
import type { ReadOptions } from "../../client/http/http-client.ts";
import { compareCursors, type Page } from "../../client/http/indexed-read.ts";
import type { AgentApi, Live, LiveData, LivePages, PagesSource } from "./live.ts";

const pageRows = 200;
/** Number of rows that a part can grow by before reading it takes a second request. */
const spareRows = 20;
/** Poll interval for parts after the first when there is no stream, since blocking queries are limited. */
const laterPartsMs = 15_000;

interface Bounds {
  readonly after: string | undefined;
  /** Cursor of the last row, set once another part follows. */
  until: string | undefined;
}

interface Part<Row> {
  readonly bounds: Bounds;
  readonly live: Live<Page<Row>>;
}

/** Opens a list at its first page. */
export function openPages<Row>(
  data: Pick<LiveData, "open" | "nextListId">,
  source: PagesSource<Row>,
): LivePages<Row> {
  const id = data.nextListId();
  const open = (after: string | undefined): Part<Row> => openPart(data, { source, id, after });
  const first = open(undefined);
  const parts = signal<readonly Part<Row>[]>([first]);

  const pages = computed(() => parts.value.map(({ live }) => live.value.value));
  const last = computed(() => pages.value.at(-1));
  const rows = computed(() =>
    pages.value[0] === undefined ? undefined : pages.value.flatMap((page) => page?.value ?? []),
  );

  return {
    rows,
    total: computed(() => {
      const newest = pages.value.reduce((a, b) => (Number(b?.index ?? -1) > Number(a?.index ?? -1) ? b : a));
      return newest?.total ?? (last.value?.next === undefined ? rows.value?.length : undefined);
    }),
    hasMore: computed(() => last.value?.next !== undefined),
    freshness: computed(() => {
      const all = parts.value.map(({ live }) => live.freshness.value);
      return all.find(({ problem }) => problem !== undefined) ?? first.live.freshness.value;
    }),
    more: () => {
      const end = parts.peek().at(-1);
      const next = last.peek()?.next;
      // The cursor of a non-text key can point back at the same page.
      if (end === undefined || next === undefined || next === end.bounds.after) return;
      end.bounds.until = next;
      parts.value = [...parts.peek(), open(next)];
    },
    close: () => {
      for (const { live } of parts.peek()) live.close();
    },
  };
}

function openPart<Row>(
  data: Pick<LiveData, "open">,
  {
    source,
    id,
    after,
  }: { readonly source: PagesSource<Row>; readonly id: number; readonly after: string | undefined },
): Part<Row> {
  const bounds: Bounds = { after, until: undefined };
  const live = data.open<Page<Row>>({
    key: JSON.stringify([id, source.key, after]),
    memory: JSON.stringify([source.key, after]),
    topics: source.topics,
    ...(after === undefined ? {} : { pollIntervalMs: laterPartsMs }),
    read: async (agent, options) => {
      const page = await readPart(agent, { ...options, source, bounds });
      return { ...page, value: page };
    },
    concerns: (change, page) => isInPart(change, { source, bounds, page }),
  });
  return { bounds, live };
}

/** Reads a part up to its upper bound, however many rows it has gained. */
async function readPart<Row>(
  agent: AgentApi,
  {
    source,
    bounds,
    ...options
  }: ReadOptions & { readonly source: PagesSource<Row>; readonly bounds: Bounds },
): Promise<Page<Row>> {
  const { after, until } = bounds;
  const limit = until === undefined ? pageRows : pageRows + spareRows;
  let page = await source.readPage(agent, { ...options, limit, after });
  if (until === undefined) return page;
  const rows = [...page.value];
  while (page.next !== undefined && compareCursors(page.next, until) < 0) {
    page = await source.readPage(agent, { ...options, limit, after: page.next });
    rows.push(...page.value);
  }
  return {
    ...page,
    value: rows.filter((row) => compareCursors(source.cursorOf(row), until) <= 0),
    next: until,
  };
}

function isInPart<Row>(
  change: Change,
  {
    source,
    bounds,
    page,
  }: { readonly source: PagesSource<Row>; readonly bounds: Bounds; readonly page: Page<Row> },
): boolean {
  const cursor = source.cursorOfChange(change);
  const isAfter = bounds.after === undefined || compareCursors(cursor, bounds.after) > 0;
  if (!isAfter || (bounds.until !== undefined && compareCursors(cursor, bounds.until) > 0)) return false;
  if (source.hasNamesOnly !== true || change.op === "delete") return true;
  return !page.value.some((row) => source.cursorOf(row) === cursor);
}

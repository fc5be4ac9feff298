/**
 * Public interface of the data layer: sources, and values that update themselves.
 *
 * Pages do not know whether a value is backed by a stream, blocking queries or polling.
 */
import type { ReadonlySignal } from "@preact/signals-core";
import type { Change } from "../../client/watch/follow.ts";
import type { HttpClient, ReadOptions, Reading } from "../../client/http/http-client.ts";
import type { Problem } from "../../client/http/problem.ts";
import type { Page, PageOptions } from "../../client/http/indexed-read.ts";

/** HTTP client accepted by every function in `src/client`: `kvGet(agent, "app/color")`. */
export type AgentApi = HttpClient;

/** Freshness and error state of the displayed data. */
export interface Freshness {
  readonly isLive: boolean;
  /** Browser time at which the data was last known to be current; undefined before the first response. */
  readonly asOfMs: number | undefined;
  /** True if served by a server without a leader. */
  readonly isStale: boolean;
  /** True if ACLs filtered the result, so an empty list does not mean that nothing exists. */
  readonly isFiltered: boolean;
  readonly problem: Problem | undefined;
  /** Time of the next retry while the agent is unreachable. */
  readonly retryAtMs: number | undefined;
}

/** Read permission that a source needs. */
export interface Need {
  readonly Resource: string;
  /** Name of the one object that is read, for which ACLs answer as if it did not exist. "" stands for any name. */
  readonly Segment?: string;
  /** Set if the object is not in the page's namespace. */
  readonly Namespace?: string;
}

/** Value that updates itself until closed. */
export interface Live<T> {
  readonly needs?: readonly Need[] | undefined;
  /** Last known value, retained while the agent is unreachable; undefined before the first response. */
  readonly value: ReadonlySignal<T | undefined>;
  readonly freshness: ReadonlySignal<Freshness>;
  close(): void;
}

/**
 * Describes a read and the topics that invalidate it.
 *
 * A source makes exactly one request and passes its options through unchanged, because they carry the blocking query
 * parameters. A page that needs two lists opens two sources and joins them in a `computed`.
 */
export interface Source<T> {
  /**
   * Identity of the source: equal keys share one subscription. A cached value appears immediately, marked as not live.
   */
  readonly key: string;
  /** Permissions without which the result is denied or incomplete. Pages name them. */
  readonly needs?: readonly Need[];
  /** Cache key for the last value; defaults to `key`. */
  readonly memory?: string;
  /** True if the value holds values of keys. It is then neither cached, nor retained while the tab stops reading. */
  readonly isErasable?: boolean;
  /** Topics of `/v1/stream`. If empty, the value is polled every `pollIntervalMs`. */
  readonly topics: readonly string[];
  /** Poll interval for data without a topic, such as autopilot state; defaults to 5 s. */
  readonly pollIntervalMs?: number;
  /** Interval of refetches beside the stream, if the topics miss some changes. */
  readonly refetchMs?: number;
  /** True if a polled source supports blocking queries. It then polls only while the tab has no connection to spare. */
  readonly canBlock?: boolean;
  read(agent: AgentApi, options: ReadOptions): Promise<Reading<T>>;
  /** Returns false for changes that do not affect the value. */
  readonly concerns?: (change: Change, value: T) => boolean;
  /** Applies the latest change of each row to the value. If absent, the value is refetched. */
  readonly apply?: (value: T, changes: readonly Change[]) => T;
}

/**
 * Paginated list that loads as the user scrolls.
 *
 * A row's cursor is its position in the list's order, as accepted by `after=`: see `Page.next`.
 */
export interface PagesSource<Row> {
  readonly key: string;
  readonly topics: readonly string[];
  readPage(agent: AgentApi, options: PageOptions): Promise<Page<Row>>;
  cursorOf(row: Row): string;
  /** Returns the cursor of the changed row. */
  cursorOfChange(change: Change): string;
  /** True if rows are only names, so that only creations and deletions matter. */
  readonly hasNamesOnly?: boolean;
}

/** Rows loaded so far, kept in sync. */
export interface LivePages<Row> {
  readonly rows: ReadonlySignal<readonly Row[] | undefined>;
  readonly total: ReadonlySignal<number | undefined>;
  /** True if more rows follow. */
  readonly hasMore: ReadonlySignal<boolean>;
  readonly freshness: ReadonlySignal<Freshness>;
  /** Loads the next page. Does nothing while one is loading. */
  more(): void;
  close(): void;
}

/** Data layer of one tab. */
export interface LiveData {
  /** Client for the current token and datacenter. Do not cache it across calls. */
  readonly agent: AgentApi;
  /** Switches datacenter or token. Open sources stay open and are empty until refetched. */
  move(to: { readonly token: string; readonly datacenter: string | undefined }): void;
  /** Overall connection state. */
  readonly connection: ReadonlySignal<Freshness>;
  /** Failed reads of the sources that are in use. */
  readonly problems: ReadonlySignal<readonly Problem[]>;
  open<T>(source: Source<T>): Live<T>;
  /** Rereads the polled and the refetched sources now, so that a page shows its own write. */
  refreshPolled(): void;
  /** Distinguishes the paginated lists of one source. */
  nextListId(): number;
  /** Closes all sources. */
  close(): void;
}

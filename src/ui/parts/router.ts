/**
 * Client-side router. Search, sort, tab and open row are all in the URL, so that reload, Back and shared links restore
 * the same view.
 */
import { batch, computed, signal, type ReadonlySignal } from "@preact/signals";
import { parseAddress, renderAddress, type Address, type Route } from "../model/address.ts";

/** Query parameters; undefined removes one. */
export type Query = Readonly<Record<string, string | undefined>>;

export interface HistoryEntry {
  readonly id: number;
  /** Scroll position at which the user left the entry; undefined on its first visit. */
  readonly scrollPx: number | undefined;
}

export interface Router {
  /** From a leading `~name/` in the path, as in Consul Enterprise; "" for the token's. A switch loads a new page. */
  readonly namespace: string;
  /** Names the datacenter and the namespace, for titles and for keys in browser storage. */
  readonly scope: string;
  readonly address: ReadonlySignal<Address>;
  readonly query: ReadonlySignal<URLSearchParams>;
  /** Changes with each history entry. */
  readonly entry: ReadonlySignal<HistoryEntry>;
  /** Returns the URL of a page in the current datacenter. */
  href(route: Route, query?: Query): string;
  /** Returns the URL of a page in another datacenter or namespace. */
  hrefIn(datacenter: string, route: Route, namespace?: string): string;
  go(route: Route, query?: Query): void;
  /** Updates the query string without adding a history entry. */
  setQuery(changes: Query): void;
  /** Goes back, or to `route` if there is no in-app history. */
  back(route: Route): void;
}

export interface RouterOptions {
  /** Base path of the UI, with leading and trailing slashes. */
  readonly contentPath: string;
  /** The agent's datacenter, used for URLs that have none. */
  readonly datacenter: string;
}

/** Tracks the browser's location and intercepts clicks on internal links. `mayLeave` can refuse another page. */
export function createRouter(options: RouterOptions, mayLeave: () => boolean): Router {
  const namespace =
    /^~([a-z\d-]+)(?:\/|$)/u.exec(location.pathname.slice(options.contentPath.length))?.[1] ?? "";
  const basePath = (name: string): string => options.contentPath + (name && `~${name}/`);
  const contentPath = basePath(namespace);
  const here = signal(location.href);
  let depth = 0;
  // The browser would restore the position before the page has rendered.
  history.scrollRestoration = "manual";
  const scrollPxById = new Map<number, number>();
  const entry = signal<HistoryEntry>({ id: currentEntryId(), scrollPx: undefined });
  const follow = (): void => {
    scrollPxById.set(entry.peek().id, scrollY);
    const id = currentEntryId();
    batch(() => {
      entry.value = { id, scrollPx: scrollPxById.get(id) };
      here.value = location.href;
    });
  };
  const address = computed(() => {
    const path = new URL(here.value).pathname;
    const known = parseAddress(path.slice(contentPath.length));
    return known.datacenter === "" ? { ...known, datacenter: options.datacenter } : known;
  });
  const query = computed(() => new URL(here.value).searchParams);

  const datacenterOf = (url: string): string =>
    parseAddress(new URL(url).pathname.slice(contentPath.length)).datacenter || options.datacenter;
  const hrefIn = (datacenter: string, route: Route, name = namespace): string =>
    basePath(route.page === "loginEnd" ? "" : name) + renderAddress({ datacenter, route });
  const href = (route: Route, wanted?: Query): string =>
    hrefIn(address.value.datacenter, route) + (wanted ? renderQuery(new URLSearchParams(), wanted) : "");
  const visit = (url: string): void => {
    if (new URL(url, location.href).pathname !== location.pathname && !mayLeave()) return;
    history.pushState(null, "", url);
    depth += 1;
    follow();
  };

  addEventListener("popstate", () => {
    if (datacenterOf(location.href) === address.peek().datacenter) follow();
    else location.reload();
  });
  document.addEventListener("click", (event) => {
    const link = internalLink(event, contentPath);
    // All data belongs to one datacenter, so switching it loads a new page.
    if (link === undefined || datacenterOf(link) !== address.peek().datacenter) return;
    event.preventDefault();
    if (link !== here.peek()) visit(link);
  });

  return {
    namespace,
    scope: address.peek().datacenter + (namespace && ` / ${namespace}`),
    address,
    query,
    entry,
    href,
    hrefIn,
    go: (route, wanted) => visit(href(route, wanted)),
    setQuery: (changes) => {
      const url = new URL(here.peek());
      history.replaceState(history.state, "", url.pathname + renderQuery(url.searchParams, changes));
      here.value = location.href;
    },
    back: (route) => {
      if (depth === 0) return visit(href(route));
      depth -= 1;
      history.back();
    },
  };
}

/** Returns the ID in the state of the current history entry, assigning one if absent. */
function currentEntryId(): number {
  if (typeof history.state !== "number") history.replaceState(Math.random(), "");
  return history.state as number;
}

function renderQuery(before: URLSearchParams, changes: Query): string {
  const after = new URLSearchParams(before);
  for (const [name, value] of Object.entries(changes)) {
    if (value === undefined || value === "") after.delete(name);
    else after.set(name, value);
  }
  return after.size === 0 ? "" : `?${after.toString()}`;
}

/** Returns the target of an unmodified click on an internal link. */
function internalLink(event: MouseEvent, contentPath: string): string | undefined {
  const isPlain = !event.ctrlKey && !event.metaKey && !event.shiftKey && !event.altKey && event.button === 0;
  if (!isPlain || event.defaultPrevented || !(event.target instanceof Element)) return undefined;
  const link = event.target.closest("a");
  if (link === null || link.target !== "" || link.hasAttribute("download")) return undefined;
  // The browser handles links within the page, such as "Skip to content".
  if (link.getAttribute("href")?.startsWith("#") === true) return undefined;
  return link.origin === location.origin && link.pathname.startsWith(contentPath) ? link.href : undefined;
}

/** Loads and renders the page for the current route. */
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { PageTitle } from "../parts/page-title.tsx";
import { useText, useUi } from "../parts/ui.ts";
import type { HistoryEntry } from "../parts/router.ts";
import { reloadWhenServed } from "../parts/lazy.ts";
import { pageEntries, prefetchPages, type PageComponent, type PageEntry } from "./pages.ts";
import { text } from "./text.ts";

/** Lets the first page load its data before other pages are prefetched. */
const prefetchDelayMs = 3_000;

/** Renders the current route's page once its module has loaded. */
export function PageOutlet(): JSX.Element | null {
  const { router } = useUi();
  const { datacenter, route } = router.address.value;
  const Page = usePage(pageEntries[route.page]);
  useFocusOnTitle(`${datacenter} ${JSON.stringify(route)}`, Page !== undefined);
  useEffect(() => {
    const timer = setTimeout(() => void prefetchPages().catch(() => undefined), prefetchDelayMs);
    return () => clearTimeout(timer);
  }, []);
  useRestoredScroll(router.entry.value, Page !== undefined);
  return Page === undefined ? null : <Page key={datacenter} route={route} />;
}

/** Stands in for a page whose script failed to load. */
function Unavailable(): JSX.Element {
  const words = useText(text);
  return (
    <>
      <PageTitle title={words.unavailable} />
      <p class="panel">{words.unavailableWhy}</p>
    </>
  );
}

/** Returns the page component of `entry`, or `undefined` while it loads. */
function usePage(entry: PageEntry): PageComponent | undefined {
  const [loaded, setLoaded] = useState<{ readonly entry: PageEntry; readonly Page: PageComponent }>();
  useEffect(() => {
    let isWanted = true;
    entry.load().then(
      ({ Page }) => {
        if (isWanted) setLoaded({ entry, Page });
      },
      () => {
        if (isWanted) setLoaded({ entry, Page: Unavailable });
        reloadWhenServed();
      },
    );
    return () => void (isWanted = false);
  }, [entry]);
  return loaded?.entry === entry ? loaded.Page : undefined;
}

/** Focuses the title after navigation, so that screen readers announce it and Tab continues from there. */
function useFocusOnTitle(address: string, isShown: boolean): void {
  const seen = useRef<string>(undefined);
  useEffect(() => {
    if (!isShown || address === seen.current) return;
    const isFirst = seen.current === undefined;
    seen.current = address;
    if (isFirst) return;
    const title = document.querySelector("h1");
    title?.focus({ preventScroll: true });
    window.scrollTo({ top: 0 });
  }, [address, isShown]);
}

/** Restores the scroll position after Back and Forward. Follows the page as its data loads, until the user acts. */
function useRestoredScroll(entry: HistoryEntry, isShown: boolean): void {
  useEffect(() => {
    const top = entry.scrollPx;
    if (!isShown || top === undefined) return undefined;
    const observer = new ResizeObserver(() => {
      window.scrollTo({ top });
      if (window.scrollY >= top - 1) observer.disconnect();
    });
    observer.observe(document.body);
    const done = new AbortController();
    const stop = (): void => {
      observer.disconnect();
      done.abort();
    };
    for (const type of ["wheel", "pointerdown", "keydown"]) {
      addEventListener(type, stop, { signal: done.signal });
    }
    return stop;
  }, [entry, isShown]);
}

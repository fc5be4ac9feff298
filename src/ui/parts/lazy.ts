/** Lazy loading of components and modules. */
import { h, type ComponentType, type JSX } from "preact";
import { useEffect, useState } from "preact/hooks";

/** Wraps a component whose module loads on first render. Renders nothing until then. */
export function lazy<Props extends object>(
  load: () => Promise<ComponentType<Props>>,
): (props: Props & JSX.IntrinsicAttributes) => JSX.Element | null {
  // Wraps the component in an object, because a state setter would call a function.
  const loadPart = async (): Promise<{ readonly Part: ComponentType<Props> }> => ({ Part: await load() });
  return (props) => {
    const part = useLazyModule(loadPart);
    return part === undefined ? null : h(part.Part, props);
  };
}

/** Calls `load` once, which should import a module. Returns undefined until it resolves. */
export function useLazyModule<T>(load: () => Promise<T>): T | undefined {
  const [part, setPart] = useState<{ readonly loaded: T }>();
  useEffect(() => {
    let isWanted = true;
    load().then((loaded) => {
      if (isWanted) setPart({ loaded });
    }, reloadWhenServed);
    return () => void (isWanted = false);
  }, []);
  return part?.loaded;
}

const reloadedKey = "proconsul-reloaded";
const reloadEveryMs = 10_000;
const probeEveryMs = 2_000;

/**
 * Reloads the page after a chunk failed to load: an upgrade has removed it, or the agent was down, and browsers do not
 * retry an import. Waits until the agent serves the page, since the browser would otherwise show its own error page.
 */
export function reloadWhenServed(): void {
  const retry = (): void => void setTimeout(reloadWhenServed, probeEveryMs);
  if (Date.now() - Number(sessionStorage.getItem(reloadedKey) ?? 0) < reloadEveryMs) return retry();
  const reload = ({ ok }: Response): void => {
    if (!ok) return retry();
    // Reloads first, since the storage may be full or blocked.
    location.reload();
    sessionStorage.setItem(reloadedKey, String(Date.now()));
  };
  fetch(location.href, { cache: "no-store" }).then(reload).catch(retry);
}

/** Recognizes the unmodified `fetch` of Node and Bun. Anything unknown counts as modified, which costs only speed. */
import { hostProcess, variable } from "../runtime.ts";

const proxyVariables = ["http_proxy", "HTTP_PROXY", "https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY"];
const dispatcherKeys = [1, 2].map((version) => Symbol.for(`undici.globalDispatcher.${version}`));

/** Reports whether a direct connection would bypass no mock, proxy or tracer. Any of them may be installed later. */
export function isStockFetch(): boolean {
  const current: unknown = globalThis.fetch;
  if (hostProcess?.getBuiltinModule === undefined || typeof current !== "function") return false;
  // Comparing with the value at import would miss an earlier patch.
  const source = Function.prototype.toString.call(current);
  if ("Bun" in globalThis) {
    // Bound functions and mocks are native too.
    const isNative = /^function fetch\(\) \{\s*\[native code\]/u.test(source) && current.name === "fetch";
    return isNative && !("mock" in current) && proxyVariables.every((name) => variable(name) === undefined);
  }
  if (!source.includes("'internal/deps/undici/undici'")) return false;
  const channels = hostProcess.getBuiltinModule("node:diagnostics_channel") as {
    hasSubscribers(name: string): boolean;
  };
  const [legacy, latest] = dispatcherKeys.map((key) => Reflect.get(globalThis, key) as object | undefined);
  // Undici 8 (Node 26) fills the first slot with an adapter of the second.
  const isAdapter = latest !== undefined && legacy?.constructor.name === "Dispatcher1Wrapper";
  // Node applies the proxy variables only on request, by installing a dispatcher.
  return (
    !channels.hasSubscribers("undici:request:create") &&
    isStockDispatcher(latest) &&
    (isAdapter || isStockDispatcher(legacy))
  );
}

/** Node installs an `Agent` without options when anything first uses `fetch`, `Headers` or `Response`. */
function isStockDispatcher(dispatcher: object | undefined): boolean {
  if (dispatcher === undefined) return true;
  const keys = Object.getOwnPropertySymbols(dispatcher);
  const field = (name: string): unknown =>
    Reflect.get(dispatcher, keys.find(({ description }) => description === name) ?? name);
  const options = field("options") as object | undefined;
  return (
    options !== undefined &&
    dispatcher.constructor.name === "Agent" &&
    Object.values(options).every((value) => value === undefined || value === Infinity) &&
    (field("factory") as { readonly name: string } | undefined)?.name === "defaultFactory" &&
    // `compose` returns a proxy that differs only in this method.
    Reflect.get(dispatcher, "dispatch") ===
      Reflect.get(Object.getPrototypeOf(dispatcher) as object, "dispatch")
  );
}

/**
 * Parses and renders the URL paths under `/ui/`.
 *
 * They match Consul's UI, so bookmarks keep working. Each name is encoded separately, so it may contain `/ ? # %` or
 * spaces. Keys keep their slashes; this is unambiguous because a key's path ends in `/edit` and a folder's in `/`.
 */

/** Routes with a fixed path pattern. */
const patterns = {
  overview: "overview",
  activity: "activity",
  servers: "overview/server-status",
  cluster: "cluster",
  services: "services",
  service: "services/{service}",
  serviceTab: "services/{service}/{tab}",
  instance: "services/{service}/instances/{node}/{id}",
  instanceTab: "services/{service}/instances/{node}/{id}/{tab}",
  nodes: "nodes",
  node: "nodes/{node}",
  nodeTab: "nodes/{node}/{tab}",
  sessions: "sessions",
  sessionsTab: "sessions/{tab}",
  namespaces: "namespaces",
  queries: "queries",
  query: "queries/{id}",
  events: "events",
  logs: "agent/logs",
  metrics: "agent/metrics",
  callers: "callers",
  slow: "slow-requests",
  backups: "backups",
  watch: "watch",
  more: "more",
  intentions: "intentions",
  newIntention: "intentions/create",
  intention: "intentions/{id}",
  map: "map",
  config: "config",
  newConfigEntry: "config/create",
  configEntry: "config/{kind}/{name}",
  access: "acls",
  accessTab: "acls/{tab}",
  accessItem: "acls/{tab}/{id}",
  peers: "peers",
  peer: "peers/{peer}",
  peerTab: "peers/{peer}/{tab}",
} as const;

type NamesIn<Pattern extends string> = Pattern extends `${string}{${infer Name}}${infer Rest}`
  ? Name | NamesIn<Rest>
  : never;

type Patterns = typeof patterns;

type FixedRoute = {
  readonly [Page in keyof Patterns]: { readonly page: Page } & {
    readonly [Name in NamesIn<Patterns[Page]>]: string;
  };
}[keyof Patterns];

/** OIDC redirect path. As in Consul, it has no datacenter segment. */
const loginEndPath = "oidc/callback";

/** A page and its parameters. */
export type Route =
  | FixedRoute
  | { readonly page: "loginEnd" }
  /** Keys under a prefix; "" is the root. */
  | { readonly page: "folder"; readonly prefix: string }
  | { readonly page: "key"; readonly key: string }
  | { readonly page: "newKey"; readonly prefix: string }
  | { readonly page: "unknown"; readonly path: string };

/** Location under the content path. The datacenter is "" if the URL has none. */
export interface Address {
  readonly datacenter: string;
  readonly route: Route;
}

/** Renders a path relative to the content path, which ends in a slash. */
export function renderAddress({ datacenter, route }: Address): string {
  if (route.page === "loginEnd") return loginEndPath;
  return `${encodeName(datacenter)}/${renderRoute(route)}`;
}

function renderRoute(route: Exclude<Route, { readonly page: "loginEnd" }>): string {
  if (route.page === "folder") return route.prefix === "" ? "kv" : `kv/${encodeKey(route.prefix)}`;
  if (route.page === "key") return `kv/${encodeKey(route.key)}/edit`;
  if (route.page === "newKey") {
    return route.prefix === "" ? "kv/create" : `kv/${encodeKey(route.prefix)}/create`;
  }
  if (route.page === "unknown") return route.path;
  const names: Readonly<Record<string, string>> = route;
  return patterns[route.page].replace(/\{(\w+)\}/gu, (_, name: string) => encodeName(names[name] ?? ""));
}

/** Parses a path relative to the content path. Unmatched paths yield `unknown` and never throw. */
export function parseAddress(path: string): Address {
  if (path === loginEndPath) return { datacenter: "", route: { page: "loginEnd" } };
  const slash = path.indexOf("/");
  const datacenter = decodeName(slash === -1 ? path : path.slice(0, slash));
  const rest = slash === -1 ? "" : path.slice(slash + 1);
  return { datacenter, route: parseRoute(rest) };
}

function parseRoute(path: string): Route {
  if (path === "") return { page: "overview" };
  if (path === "kv" || path.startsWith("kv/")) return parseKeyRoute(path.slice(3));
  const parts = path.replace(/\/$/u, "").split("/");
  for (const [page, pattern] of Object.entries(patterns)) {
    const names = matched(pattern.split("/"), parts);
    if (names !== undefined) return { page, ...names } as Route;
  }
  return { page: "unknown", path };
}

function matched(
  wanted: readonly string[],
  parts: readonly string[],
): Readonly<Record<string, string>> | undefined {
  if (wanted.length !== parts.length) return undefined;
  const names: Record<string, string> = {};
  for (const [index, want] of wanted.entries()) {
    const part = parts[index] ?? "";
    if (want.startsWith("{")) names[want.slice(1, -1)] = decodeName(part);
    else if (want !== part) return undefined;
  }
  return names;
}

function parseKeyRoute(rest: string): Route {
  if (rest === "create") return { page: "newKey", prefix: "" };
  if (rest.endsWith("/edit")) return { page: "key", key: decodeKey(rest.slice(0, -"/edit".length)) };
  if (rest.endsWith("/create")) {
    return { page: "newKey", prefix: decodeKey(rest.slice(0, -"/create".length)) };
  }
  return { page: "folder", prefix: decodeKey(rest === "" || rest.endsWith("/") ? rest : `${rest}/`) };
}

function encodeKey(key: string): string {
  return key.split("/").map(encodeName).join("/");
}

function decodeKey(path: string): string {
  return path.split("/").map(decodeName).join("/");
}

/**
 * Browsers remove `.` and `..` segments however they are encoded. Such names are escaped with a tilde, as are names
 * that look already escaped.
 */
function encodeName(name: string): string {
  const encoded = encodeURIComponent(/^~*\.\.?$/u.test(name) ? `~${name}` : name.toWellFormed());
  // Colons are valid in paths, and intention IDs contain many.
  return encoded.replaceAll("%3A", ":");
}

function decodeName(part: string): string {
  let name = part;
  try {
    name = decodeURIComponent(part);
  } catch (error) {
    // A stray percent sign in a hand-typed URL is taken literally.
    if (!(error instanceof URIError)) throw error;
  }
  return /^~+\.\.?$/u.test(name) ? name.slice(1) : name;
}

/** Sections of the UI, for the navigation bar and the command palette. */
import type { Route } from "../model/address.ts";

export const groups = [
  ["catalog", ["services", "nodes", "keys", "sessions", "queries", "namespaces"]],
  ["mesh", ["map", "intentions", "config", "peers"]],
  ["access", ["tokens", "policies", "roles", "methods"]],
  ["operations", ["cluster", "backups", "callers", "slow", "events", "logs", "metrics", "watch"]],
] as const;

export type ItemName = "overview" | "activity" | (typeof groups)[number][1][number];

interface Item {
  readonly route: Route;
  /** Further pages of the section. */
  readonly pages?: readonly Route["page"][];
  /** Keyboard shortcut. */
  readonly keys?: string;
}

export const items: Readonly<Record<ItemName, Item>> = {
  overview: { keys: "g o", route: { page: "overview" } },
  activity: { keys: "g y", route: { page: "activity" } },
  services: {
    keys: "g s",
    route: { page: "services" },
    pages: ["service", "serviceTab", "instance", "instanceTab"],
  },
  nodes: { keys: "g n", route: { page: "nodes" }, pages: ["node", "nodeTab"] },
  keys: { keys: "g k", route: { page: "folder", prefix: "" }, pages: ["key", "newKey"] },
  sessions: { keys: "g l", route: { page: "sessions" }, pages: ["sessionsTab"] },
  queries: { route: { page: "queries" }, pages: ["query"] },
  namespaces: { route: { page: "namespaces" } },
  map: { keys: "g t", route: { page: "map" } },
  intentions: { keys: "g i", route: { page: "intentions" }, pages: ["newIntention", "intention"] },
  config: { route: { page: "config" }, pages: ["newConfigEntry", "configEntry"] },
  peers: { route: { page: "peers" }, pages: ["peer", "peerTab"] },
  tokens: { keys: "g a", route: { page: "accessTab", tab: "tokens" }, pages: ["access"] },
  policies: { route: { page: "accessTab", tab: "policies" } },
  roles: { route: { page: "accessTab", tab: "roles" } },
  methods: { route: { page: "accessTab", tab: "auth-methods" } },
  cluster: { keys: "g c", route: { page: "cluster" }, pages: ["servers"] },
  backups: { route: { page: "backups" } },
  callers: { route: { page: "callers" } },
  slow: { route: { page: "slow" } },
  events: { route: { page: "events" } },
  logs: { route: { page: "logs" } },
  metrics: { route: { page: "metrics" } },
  watch: { route: { page: "watch" } },
};

export const itemNames: readonly ItemName[] = [
  "overview",
  "activity",
  ...groups.flatMap(([, names]) => names),
];

/** Returns the section that a page belongs to. */
export function itemOf(route: Route): ItemName | undefined {
  const tab = route.page === "accessTab" || route.page === "accessItem" ? route.tab : undefined;
  return itemNames.find((name) => {
    const { route: own, pages = [] } = items[name];
    const isOwn = own.page === "accessTab" ? own.tab === tab : own.page === route.page;
    return isOwn || pages.includes(route.page);
  });
}

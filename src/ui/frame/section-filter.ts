/** Hides the sections that a namespace's token cannot use. Their URLs still open, and name the missing permission. */
import { useEffect } from "preact/hooks";
import { permissionsTo } from "../data/sources/permissions.ts";
import { useLive } from "../parts/hooks/use-live.ts";
import { useUi } from "../parts/ui.ts";
import { itemNames, type ItemName } from "./navigation-items.ts";

/** A section is usable if the token may read something of one of its resources, or if it lists none. */
const resourcesOf: Readonly<Record<ItemName, readonly string[]>> = {
  overview: [],
  activity: ["service", "node", "key"],
  services: ["service"],
  nodes: ["node"],
  keys: ["key"],
  sessions: ["session", "key", "service"],
  queries: ["query"],
  namespaces: ["operator"],
  map: ["service"],
  intentions: ["intention"],
  config: ["service", "mesh"],
  peers: ["peering"],
  tokens: ["acl"],
  policies: ["acl"],
  roles: ["acl"],
  methods: ["acl"],
  cluster: ["operator"],
  backups: ["operator"],
  callers: ["operator", "agent"],
  slow: ["operator", "agent"],
  events: ["event"],
  logs: ["agent"],
  metrics: ["agent"],
  watch: [],
};
const resources = [...new Set(Object.values(resourcesOf).flat())];

/** Hides nothing until the permissions are known, or after it is unmounted. */
export function SectionFilter(): null {
  const { hiddenSections } = useUi();
  const granted = useLive(permissionsTo(resources.map((Resource) => ({ Resource, Access: "read-any" }))))
    .value.value;
  useEffect(() => {
    const isDenied = (resource: string): boolean => granted?.[resources.indexOf(resource)] === false;
    hiddenSections.value = itemNames.filter(
      (name) => resourcesOf[name].length > 0 && resourcesOf[name].every(isDenied),
    );
    return () => void (hiddenSections.value = []);
  }, [granted]);
  return null;
}

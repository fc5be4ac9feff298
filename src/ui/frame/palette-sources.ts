/** Lookups of the command palette. On any error, the palette shows its other results. */
import { useEffect, useState } from "preact/hooks";
import { read, readPage } from "../../client/http/indexed-read.ts";
import { anyObject, listOf, objectOf, text } from "../../client/json/reader.ts";
import { apiRoute } from "../../client/http/route.ts";
import type { AgentApi, Source } from "../data/live.ts";
import { addressFilter, isAddress } from "../model/palette.ts";
import { useUi } from "../parts/ui.ts";

const debounceMs = 120;
const keyCountMax = 20;

/** Returns matching keys at any depth. */
export function useKeyNames(typed: string): readonly string[] {
  return useLookup(typed.trim(), async (agent, signal) => {
    const request = { ...apiRoute("GET /v1/kv/{key}", { key: "" }), query: { keys: "", match: typed } };
    return (await readPage(agent, request, { limit: keyCountMax, signal, to: listOf(text) })).value;
  });
}

/** Returns the services with an instance at an address such as `10.0.3.` or `10.0.3.7:8080`. */
export function useServicesAt(typed: string): readonly string[] {
  return useLookup(isAddress(typed) ? typed : "", async (agent, signal) => {
    const request = { ...apiRoute("GET /v1/catalog/services"), query: { filter: addressFilter(typed) } };
    return Object.keys((await read(agent, request, { signal, stale: true, to: anyObject })).value);
  });
}

/** Runs `find` once typing pauses, unless `typed` is empty. */
function useLookup(
  typed: string,
  find: (agent: AgentApi, signal: AbortSignal) => Promise<readonly string[]>,
): readonly string[] {
  const { live } = useUi();
  const [found, setFound] = useState<readonly string[]>([]);
  useEffect(() => {
    if (typed === "") return setFound([]);
    const over = new AbortController();
    const load = (): void => void find(live.agent, over.signal).then(setFound, () => setFound([]));
    const timer = setTimeout(load, debounceMs);
    return () => {
      clearTimeout(timer);
      over.abort();
    };
  }, [typed]);
  return found;
}

interface AclName {
  readonly kind: "policy" | "role" | "token";
  readonly name: string;
  readonly id: string;
}

const toNames = listOf(objectOf({ ID: text, AccessorID: text, Name: text, Description: text }));
const aclRoutes = [
  ["policy", "GET /v1/acl/policies"],
  ["role", "GET /v1/acl/roles"],
  ["token", "GET /v1/acl/tokens"],
] as const;

/** Lists the names of policies, roles and tokens. */
export function aclNames(isEnabled: boolean): Source<readonly AclName[]> {
  return {
    key: "acl-names",
    topics: [],
    pollIntervalMs: 60_000,
    read: async (agent, options) => {
      const lists = (isEnabled ? aclRoutes : []).map(async ([kind, route]) => {
        const { value } = await read(agent, apiRoute(route), { ...options, to: toNames });
        return value.map((row) => ({
          kind,
          id: row.ID || row.AccessorID,
          name: row.Name || row.Description || row.AccessorID,
        }));
      });
      return { value: (await Promise.all(lists)).flat(), index: "0" };
    },
  };
}

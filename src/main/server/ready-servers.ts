/** Servers that are ready for clients, according to autopilot. */
import type { ReadyServer, ReadyServers } from "../../grpc/server-discovery.ts";
import { parseHostPort } from "../../lib/net.ts";
import type { Autopilot } from "../../server/leader/autopilot/autopilot.ts";

/**
 * Autopilot updates often but rarely changes the list. Each update is compared once, and only if there are watchers.
 */
export function readyServers(autopilot: Pick<Autopilot, "view" | "onView">): ReadyServers {
  const watching = new Set<() => void>();
  let following: Disposable | undefined;
  let seen = "";

  const current = (): readonly ReadyServer[] => listOf(autopilot.view);
  const check = (): void => {
    const found = JSON.stringify(current());
    if (found === seen) return;
    seen = found;
    for (const one of watching) one();
  };

  return {
    current,
    watch: (changed) => {
      if (following === undefined) {
        seen = JSON.stringify(current());
        following = autopilot.onView(check);
      }
      watching.add(changed);

      return {
        [Symbol.dispose]: () => {
          watching.delete(changed);
          if (watching.size > 0) return;
          following?.[Symbol.dispose]();
          following = undefined;
        },
      };
    },
  };
}

function listOf(view: Autopilot["view"]): readonly ReadyServer[] {
  return [...(view?.servers.values() ?? [])]
    // Include alive voters even if unhealthy: at worst they lag a little, and the list should not flap.
    .filter(({ healthy, state, nodeStatus }) => healthy || (state !== "non-voter" && nodeStatus === "alive"))
    .flatMap(({ id, address, version }): readonly ReadyServer[] => {
      const host = parseHostPort(address)?.host ?? "";
      return host === "" ? [] : [{ id, address: host, version }];
    })
    .sort((a, b) => (a.id < b.id ? -1 : 1));
}

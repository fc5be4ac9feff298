/** Agent and datacenter details for copyable commands. */
import { thisAgent } from "../../data/sources/agent.ts";
import type { CommandTarget, DnsListener } from "../../model/commands.ts";
import { useLive } from "./use-live.ts";
import { useUi, usePeer } from "../ui.ts";

/** Returns the agent that serves this page as a command target. */
export function useTarget(): CommandTarget {
  const { config, router } = useUi();
  const { datacenter } = router.address.value;
  return {
    origin: location.origin,
    datacenter: datacenter === config.datacenter ? "" : datacenter,
    namespace: router.namespace,
    hasTokens: config.aclsEnabled,
  };
}

/** Returns the agent's DNS listener, or the defaults while it is loading or not readable. */
export function useDns(): DnsListener {
  const facts = useLive(thisAgent).value.value?.DebugConfig;
  return {
    host: location.hostname.replace(/^localhost$/u, "127.0.0.1").replaceAll(/[[\]]/gu, ""),
    port: facts === undefined || facts.DNSPort <= 0 ? 8600 : facts.DNSPort,
    domain: facts === undefined || facts.DNSDomain === "" ? "consul" : facts.DNSDomain.replace(/\.$/u, ""),
  };
}

/** Reports if the page shows the serving agent's datacenter. Only then may it offer a writer of reach `agent`. */
export function useIsOwnDatacenter(): boolean {
  const { config, router } = useUi();
  return router.address.value.datacenter === config.datacenter;
}

/** Reports if the serving agent runs on the page's `node`, and not on a namesake in another datacenter or a peer. */
export function useIsOwnNode(node: string): boolean {
  const name = useLive(thisAgent).value.value?.Config.NodeName;
  const peer = usePeer();
  return useIsOwnDatacenter() && peer === "" && name?.toLowerCase() === node.toLowerCase();
}

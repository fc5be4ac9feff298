import { parseServer } from "../../wire/gossip/agent-tags.ts";
import type { AgentCore } from "../agent-core.ts";

/** Calls `up` when this agent may have found a server, a leader or another cluster. */
export function watchServers(
  { consensus, pools, pendingRestore, onClusterMove }: AgentCore,
  up: () => void,
): Disposable {
  void pendingRestore?.()?.then(up);
  const watching = [
    onClusterMove?.(up),
    pools.lan.onMember(({ kind, member }) => {
      if (kind === "join" && parseServer(member) !== undefined) up();
    }),
    ...(consensus === undefined
      ? []
      : [
          consensus.onLeadership((isLeader) => {
            if (isLeader) up();
          }),
        ]),
  ];
  return {
    [Symbol.dispose]: () => {
      for (const one of watching) one?.[Symbol.dispose]();
    },
  };
}

/** Advertises `unsyncedTag` from the first gossip message until the first sync, and two others during denials. */
import type { AgentDeps } from "../../agent/agent.ts";
import type { Config } from "../../config/config.ts";
import type { GossipNode } from "../../gossip/node/gossip-node.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { syncDeniedTag, tokenUnknownTag, unsyncedTag } from "../../wire/gossip/agent-tags.ts";
import type { JournaledAgentFiles } from "../../runtime/data/agent-files.ts";

/** Agents without registrations spare the pool the update of their tags. */
export async function startsUnsynced(
  config: Config,
  files: JournaledAgentFiles | undefined,
): Promise<boolean> {
  if (files === undefined) return false;
  return config.services.length + config.checks.length > 0 || files.hasChecks();
}

export function syncAnnouncers(
  lan: GossipNode,
  log: Log,
): Required<Pick<AgentDeps, "onFullSync" | "onDenied" | "onTokenUnknown">> {
  const announce = (tag: string, isSet: boolean): void => {
    const { [tag]: mark, ...others } = lan.localMember().tags;
    if (isSet === (mark !== undefined)) return;
    // The tags have changed even if the broadcast times out.
    lan
      .setTags(isSet ? { ...others, [tag]: "1" } : others)
      .catch((error: unknown) =>
        log.debug("failed to announce the sync status", { tag, error: messageOf(error) }),
      );
  };
  return {
    onFullSync: () => announce(unsyncedTag, false),
    onDenied: (isDenied) => announce(syncDeniedTag, isDenied),
    onTokenUnknown: (isUnknown) => announce(tokenUnknownTag, isUnknown),
  };
}

/** Advertises `unsyncedTag` from the first gossip message until the first sync. */
import type { Config } from "../../config/config.ts";
import type { GossipNode } from "../../gossip/node/gossip-node.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { unsyncedTag } from "../../wire/gossip/agent-tags.ts";
import type { JournaledAgentFiles } from "../../runtime/data/agent-files.ts";

/** Agents without registrations spare the pool the update of their tags. */
export async function startsUnsynced(
  config: Config,
  files: JournaledAgentFiles | undefined,
): Promise<boolean> {
  if (files === undefined) return false;
  return config.services.length + config.checks.length > 0 || files.hasChecks();
}

export function announceSynced(lan: GossipNode, log: Log): void {
  const { [unsyncedTag]: mark, ...tags } = lan.localMember().tags;
  if (mark === undefined) return;
  // The tags have changed even if the broadcast times out.
  lan
    .setTags(tags)
    .catch((error: unknown) => log.debug("failed to announce the first sync", { error: messageOf(error) }));
}

/** Writes and deletes intentions: through the config entry for peered sources, otherwise through the intentions API. */
import { changeEntry } from "../../../client/mesh/entry-change.ts";
import { deleteIntention, replaceIntention } from "../../../client/mesh/intentions.ts";
import type { JsonRecord } from "../../../client/json/shape.ts";
import type { AgentApi } from "../../data/live.ts";
import { withoutSource, withSource } from "../../model/mesh/intentions-from-peers.ts";
import type { Endpoints } from "../../model/mesh/intentions.ts";

const isElsewhere = ({ peer = "" }: Endpoints): boolean => peer !== "";

const cursorOf = ({ destination }: Endpoints): { readonly kind: string; readonly name: string } => ({
  kind: "service-intentions",
  name: destination,
});

export async function writeIntention(agent: AgentApi, ends: Endpoints, request: JsonRecord): Promise<void> {
  if (isElsewhere(ends)) {
    return changeEntry(agent, cursorOf(ends), (entry) => withSource(entry, ends, request));
  }
  return replaceIntention(agent, ends, request);
}

export async function removeIntention(agent: AgentApi, ends: Endpoints): Promise<void> {
  if (isElsewhere(ends)) {
    return changeEntry(agent, cursorOf(ends), (entry) => withoutSource(entry, ends));
  }
  return deleteIntention(agent, ends);
}

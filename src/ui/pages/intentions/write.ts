/** Writes and deletes intentions: through the config entry for peered sources, otherwise through the intentions API. */
import { changeEntry } from "../../../client/mesh/entry-change.ts";
import { deleteIntention, replaceIntention } from "../../../client/mesh/intentions.ts";
import { problemOf } from "../../../client/http/problem.ts";
import type { JsonRecord } from "../../../client/json/shape.ts";
import type { AgentApi } from "../../data/live.ts";
import { intentionOf, type RawIntention } from "../../data/sources/mesh.ts";
import { withoutSource, withSource } from "../../model/mesh/intentions-from-peers.ts";
import type { Endpoints } from "../../model/mesh/intentions.ts";

const isElsewhere = ({ peer = "" }: Endpoints): boolean => peer !== "";

const cursorOf = ({ destination }: Endpoints): { readonly kind: string; readonly name: string } => ({
  kind: "service-intentions",
  name: destination,
});

/** Returns the intention that a write would replace. */
export async function findIntention(agent: AgentApi, ends: Endpoints): Promise<RawIntention | undefined> {
  try {
    return (await intentionOf(ends).read(agent, {})).value;
  } catch (error) {
    if (problemOf(error)?.kind === "missing") return undefined;
    throw error;
  }
}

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

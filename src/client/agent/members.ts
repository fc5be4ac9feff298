/** Gossip members, as the agent sees them. */
import * as wireGossip from "../../wire/structs/gossip.ts";
import { call } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import { listOf, type Read } from "../json/reader.ts";
import { pickOf } from "../json/derive.ts";

/** A member of the gossip pool. `Status` is Serf's number: 0 none, 1 alive, 2 leaving, 3 left, 4 failed. */
export type AgentMember = Read<typeof toMember>;
const toMember = pickOf(wireGossip.Member, { Name: true, Addr: true, Port: true, Tags: true, Status: true });

/** Lists the gossip members, unordered. */
export function agentMembers(
  client: HttpClient,
  options: {
    readonly wan?: boolean;
    readonly segment?: string;
    readonly filter?: string;
    readonly signal?: AbortSignal;
  } = {},
): Promise<readonly AgentMember[]> {
  const { wan, segment, filter } = options;
  const query = { wan: wan && "1", segment, filter: filter || undefined };
  return call(client, "GET /v1/agent/members", { ...options, query, to: listOf(toMember) });
}

/** The agent's identity and DNS settings. */
import * as wireResponses from "../../wire/api/responses.ts";
import { callIndexed } from "../http/api.ts";
import type { HttpClient, Reading, ReadOptions } from "../http/http-client.ts";
import { number, objectOf, text, type Read } from "../json/reader.ts";
import { pickOf } from "../json/derive.ts";

const toAgentFacts = pickOf(wireResponses.AgentSelf, {
  Config: { NodeName: true, Datacenter: true, Version: true },
  DebugConfig: objectOf({ DNSDomain: text, DNSPort: number }),
});
/** Subset of `/v1/agent/self`. */
export type AgentFacts = Read<typeof toAgentFacts>;

/** Requires `agent:read`. Does not support blocking queries. */
export async function agentFacts(
  client: HttpClient,
  options: ReadOptions = {},
): Promise<Reading<AgentFacts>> {
  return callIndexed(client, "GET /v1/agent/self", { ...options, to: toAgentFacts });
}

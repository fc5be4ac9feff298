/** Reads the agent's time. Expiry times come from the cluster, and the browser's clock may be far off. */
import { readText } from "../../../client/http/http-client.ts";
import { apiRoute } from "../../../client/http/route.ts";
import type { AgentApi, Source } from "../live.ts";

/** Returns the milliseconds to add to the browser's time, to within a second; 0 if a proxy removes the Date header. */
export async function readClockOffset(agent: AgentApi): Promise<number> {
  const sentAtMs = Date.now();
  const reply = await agent.request(apiRoute("GET /v1/status/leader"));
  const receivedAtMs = Date.now();
  await readText(reply.body);

  // The header has whole seconds, so a clock that agrees with it is the more precise one.
  const dateMs = Date.parse(reply.header("date") ?? "");
  const isOff = receivedAtMs < dateMs || sentAtMs >= dateMs + 1_000;
  return isOff ? dateMs + 500 - receivedAtMs : 0;
}

export const clockOffset: Source<number> = {
  key: "clock offset",
  topics: [],
  pollIntervalMs: 600_000,
  read: async (agent) => ({ value: await readClockOffset(agent), index: "0" }),
};

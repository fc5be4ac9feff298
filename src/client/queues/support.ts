/** Detects agents and servers that lack queue settings or delays. */
import { StatusError, UnsupportedError } from "../http/errors.ts";
import { readText, type HttpClient } from "../http/http-client.ts";
import { apiRoute } from "../http/route.ts";
import { noFeatureText } from "../locks/support.ts";

/** Explains the 404 of an agent that lacks a route of queues. These routes have no 404 of their own. */
export async function requiringQueues<Value>(request: Promise<Value>): Promise<Value> {
  try {
    return await request;
  } catch (error) {
    if (!(error instanceof StatusError) || error.status !== 404) throw error;
    throw new UnsupportedError(noFeatureText, { cause: error });
  }
}

export const noDelaysText = "a delay requires the agent and all servers to run Proconsul 0.3 or newer";

/** Must precede a delayed push, because an older agent would ignore the delay. */
export async function requireDelays(client: HttpClient, prefix: string): Promise<void> {
  const reply = await client.request({
    ...apiRoute("GET /v1/queue/status/{key}", { key: prefix }),
    accept: [200, 404, 501],
  });
  await readText(reply.body);
  if (reply.status !== 200) throw new UnsupportedError(noDelaysText);
}

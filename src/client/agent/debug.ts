/** Agent debug endpoints. */
import { call } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import { apiRoute } from "../http/route.ts";

/** Reads information about the agent's host. */
export async function agentHost(client: HttpClient): Promise<unknown> {
  return call(client, "GET /v1/agent/host", { to: (json) => json });
}

/** Lists WAN pool members as raw JSON. */
export async function agentWanMembers(client: HttpClient): Promise<unknown> {
  return call(client, "GET /v1/agent/members", { query: { wan: "1" }, to: (json) => json });
}

/** Streams metrics, one JSON line per interval, until either side closes. */
export async function agentMetricsStream(
  client: HttpClient,
  signal: AbortSignal,
): Promise<AsyncIterable<Uint8Array>> {
  return (await client.request({ ...apiRoute("GET /v1/agent/metrics/stream"), signal })).body;
}

/** Fetches a pprof profile; `seconds` applies to timed ones. Returns `undefined` for an unknown name. */
export async function agentProfile(
  client: HttpClient,
  name: string,
  options: { readonly seconds?: number; readonly signal: AbortSignal },
): Promise<AsyncIterable<Uint8Array> | undefined> {
  const { seconds, signal } = options;
  const reply = await client.request({
    ...apiRoute("GET /debug/pprof/{profile}", { profile: name }),
    query: { seconds: seconds === undefined ? undefined : String(seconds) },
    signal,
    accept: [200, 404],
  });
  if (reply.status === 200) return reply.body;
  for await (const chunk of reply.body) void chunk;
  return undefined;
}

/** Reports whether the agent serves pprof profiles to the client's token. */
export async function probeProfiles(client: HttpClient): Promise<"served" | "denied" | "absent"> {
  const reply = await client.request({
    ...apiRoute("GET /debug/pprof/{profile}", { profile: "cmdline" }),
    accept: [200, 401, 403, 404],
  });
  for await (const chunk of reply.body) void chunk;
  if (reply.status === 200) return "served";
  return reply.status === 404 ? "absent" : "denied";
}

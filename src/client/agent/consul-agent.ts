/** Detects a Consul agent, which accepts Proconsul's parameters of its own routes and ignores them. */
import { StatusError, UnsupportedError } from "../http/errors.ts";
import { readText, type HttpClient } from "../http/http-client.ts";
import { apiRoute, type ApiRoute } from "../http/route.ts";
import type { HttpReply } from "../http/transport.ts";

type Head = Pick<HttpReply, "status" | "header">;

/**
 * Throws `UnsupportedError` at a Consul agent. The first request needs no server, so a stalled leader does not delay a
 * new TTL. A browser or a proxy may hide its header.
 */
export async function refuseConsul(
  get: (route: ApiRoute<"GET">) => Promise<Head>,
  subject: string,
): Promise<void> {
  if ((await get(apiRoute("GET /v1/agent/version"))).header("x-proconsul-version") !== undefined) return;
  if ((await get(apiRoute("GET /v1/status/coordination"))).status !== 404) return;
  throw new UnsupportedError(
    `a Consul agent would ignore ${subject}: use an agent that runs Proconsul. ` +
      "A proxy in front of it must pass GET /v1/status/coordination",
  );
}

/** Must precede a request with such a parameter. Rejects like `refuseConsul` or `HttpClient.request`. */
export function requireProconsul(client: HttpClient, subject: string): Promise<void> {
  return refuseConsul(async (route) => {
    try {
      const reply = await client.request(route);
      await readText(reply.body);
      return reply;
    } catch (error) {
      // The request itself reports a denial or an outage.
      if (error instanceof StatusError) return { status: error.status, header: () => undefined };
      throw error;
    }
  }, subject);
}

/** Keeps the proxy registered while it runs, and heartbeats its TTL check. */
import { send } from "../../client/http/api.ts";
import { agentDeregisterService, agentRegisterService } from "../../client/agent/agent.ts";
import type { HttpClient } from "../../client/http/http-client.ts";
import type { Clock } from "../../lib/clock.ts";
import { messageOf, ProconsulError } from "../../lib/errors.ts";
import type { NetAddress } from "../../lib/net.ts";
import { pause } from "../../lib/async/pause.ts";
import type { ProxyLog } from "./log.ts";

export interface HeartbeatDeps {
  readonly client: HttpClient;
  readonly clock: Clock;
  readonly log: ProxyLog;
  readonly signal: AbortSignal;
}

const ttlSeconds = 30;

/** Settles when the proxy is deregistered, after `signal` has aborted. */
export async function maintainRegistration(
  { client, clock, log, signal }: HeartbeatDeps,
  proxy: { readonly service: string; readonly idSuffix: string; readonly at: NetAddress },
): Promise<void> {
  const name = `${proxy.service}-proxy`;
  const id = proxy.idSuffix === "" ? name : `${name}-${proxy.idSuffix}`;
  const checkId = `${id}-ttl`;

  const tried = async (what: string, work: () => Promise<unknown>): Promise<boolean> => {
    try {
      await work();
      return true;
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      log("warn", `${what} failed`, { service: id, error: messageOf(error) });
      return false;
    }
  };

  const register = (): Promise<boolean> =>
    tried("registration", () =>
      agentRegisterService(client, {
        Kind: "connect-proxy",
        ID: id,
        Name: name,
        Address: proxy.at.host,
        Port: proxy.at.port,
        Proxy: { DestinationServiceName: proxy.service },
        Check: {
          CheckID: checkId,
          Name: "proxy heartbeat",
          TTL: `${ttlSeconds}s`,
          Notes: "Built-in proxy will heartbeat this check.",
          Status: "passing",
        },
      }),
    );
  const beat = (): Promise<boolean> =>
    tried("heartbeat", () => send(client, "PUT /v1/agent/check/pass/{id}", { id: checkId }));

  let isRegistered = await register();
  if (isRegistered) log("info", "registered Consul service", { service: id });
  while (!signal.aborted) {
    await pause(clock, (ttlSeconds * 1000) / 3, signal);
    if (signal.aborted) break;
    // A failed heartbeat may mean that the agent lost the registration.
    isRegistered = isRegistered && (await beat());
    if (!isRegistered) isRegistered = await register();
  }

  await tried("deregistration", () => agentDeregisterService(client, id));
}

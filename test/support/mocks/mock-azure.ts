/**
 * Mock of Microsoft Entra ID and Azure Resource Manager, with expiring tokens, throttling and paging.
 *
 * Sources: "Understand how Azure Resource Manager throttles requests"; the REST reference of network interfaces.
 */
import type { CloudCall } from "../../../src/agent/clouds/host.ts";
import { fakeCloudHost, type FakeCloudHost } from "../../../src/agent/clouds/testing/kit.ts";
import type { HttpReply } from "../../../src/lib/http-retry.ts";

export interface AzureLimits {
  /** Number of result pages, each with one network interface. */
  readonly pages: number;
  readonly tokenSeconds: number;
  /** One read is allowed in each such interval. */
  readonly readIntervalSeconds: number;
}

function reply(status: number, body: object, headers: HttpReply["headers"] = {}): HttpReply {
  return { status, headers, body: JSON.stringify(body) };
}

/** Returns a host that reaches only the mock, and whose clock advances when it sleeps. */
export function mockAzure({ pages, tokenSeconds, readIntervalSeconds }: AzureLimits): FakeCloudHost {
  const world = fakeCloudHost({});
  const calls: CloudCall[] = [];
  const expiries = new Map<string, number>();
  let nextReadAt = 0;
  const respond = (call: CloudCall): HttpReply => {
    const now = world.wallMs() / 1_000;
    const url = new URL(call.url);
    if (url.origin === "https://login.microsoftonline.com") {
      const token = `token-${expiries.size}`;
      expiries.set(`Bearer ${token}`, now + tokenSeconds);
      return reply(200, { token_type: "Bearer", expires_in: tokenSeconds, access_token: token });
    }
    if (url.origin !== "https://management.azure.com") return reply(404, {});
    if (now >= (expiries.get(call.headers["Authorization"] ?? "") ?? 0))
      return reply(401, {
        error: { code: "ExpiredAuthenticationToken", message: "The access token expired." },
      });
    if (now < nextReadAt) {
      const error = { code: "SubscriptionRequestsThrottled", message: "Too many requests." };
      return reply(429, { error }, { "retry-after": String(Math.ceil(nextReadAt - now)) });
    }
    nextReadAt = now + readIntervalSeconds;
    const page = Number(url.searchParams.get("$skiptoken") ?? 1);
    const ipConfigurations = [{ properties: { privateIPAddress: `10.0.0.${page}` } }];
    const nextLink = `https://management.azure.com:443${url.pathname}?api-version=2018-10-01&$skiptoken=${page + 1}`;
    const value = [{ tags: { consul: "server" }, properties: { ipConfigurations } }];
    return reply(200, { value, nextLink: page < pages ? nextLink : null });
  };
  return {
    ...world,
    calls,
    call: async (call) => {
      calls.push(call);
      return respond(call);
    },
  };
}

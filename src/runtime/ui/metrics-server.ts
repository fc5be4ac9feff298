/**
 * Queries a metrics server with the health checks' HTTP client, using the environment's proxies and the system's CAs.
 */
import type { MetricsServer } from "../../http/ui/metrics-proxy.ts";

export const queryMetricsServer: MetricsServer = async (url, headers, signal) => {
  // Loaded on demand.
  const { exchange } = await import("../outbound/exchange.ts");
  const { resolveWithSystem: resolveHost } = await import("../net/addresses.ts");
  const request = {
    method: "GET",
    url,
    headers: Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, [value]])),
    body: "",
    tlsServerName: "",
    tlsSkipVerify: false,
    resolveHost,
  };
  const response = await exchange(request, { tls: {}, env: process.env }, signal);

  const { status, headers: given } = response;
  if (status === 204 || status === 304) {
    response.close();
    return { status, headers: given, body: "" };
  }
  if (status >= 300 && status < 400) {
    response.close();
    throw new Error(
      `it redirects to ${response.location ?? "another place"}, which may be the correct base_url`,
    );
  }

  async function* body(): AsyncGenerator<Uint8Array> {
    try {
      yield* response.body as AsyncIterable<Buffer>;
    } finally {
      response.close();
    }
  }
  return { status, headers: given, body: body() };
};

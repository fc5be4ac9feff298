/** Direct HTTP requests, without a proxy, to servers other than agents, such as Envoy's admin API. */
import { parseAddress } from "../client/http/address.ts";
import { readText } from "../client/http/http-client.ts";
import { excludingLookups } from "../lib/async/lookups.ts";
import type { VendorCall } from "../ports/vendor-host.ts";
import type { CliHost } from "./host.ts";

const defaultTimeoutMs = 10_000;

/** Sends one request to an absolute `url`. Rejects with a `ProconsulError` on timeout. */
export async function httpRequest(
  { transports, clock }: Pick<CliHost, "transports" | "clock">,
  call: VendorCall,
): Promise<{ readonly status: number; readonly body: string }> {
  const url = new URL(call.url);
  const transport = transports.open(parseAddress(url.origin, false).endpoint, {
    authorities: undefined,
    certificate: undefined,
    key: undefined,
    serverName: undefined,
    verify: true,
  });

  const late = new AbortController();
  using _ = excludingLookups(clock, transport.lookupMs).after(call.timeoutMs ?? defaultTimeoutMs, () =>
    late.abort(),
  );
  try {
    const reply = await transport.send({
      method: call.method,
      target: url.pathname + url.search,
      headers: { Host: url.host, ...call.headers },
      body: call.body === "" ? undefined : new TextEncoder().encode(call.body),
      signal: late.signal,
    });
    return { status: reply.status, body: await readText(reply.body) };
  } finally {
    transport.close();
  }
}

/** Client for browser pages and workers, which have `fetch` but no files or environment. */
import { fetchTransport } from "./fetch-transport.ts";
import { HttpClient } from "./http-client.ts";
import { parseAddress } from "./address.ts";

export interface WebClientOptions {
  /** Address of the agent, with the prefix of a proxy if there is one: `https://agent.example/consul`. */
  readonly address: string;
  /** "" sends none. */
  readonly token: string;
  readonly datacenter?: string | undefined;
  readonly namespace?: string | undefined;
}

/** Creates a client. Nothing is sent before the first request. */
export function openWebClient({ address, token, datacenter, namespace }: WebClientOptions): HttpClient {
  const { endpoint, pathPrefix } = parseAddress(address, false);
  return new HttpClient(fetchTransport(new URL(address).origin), {
    endpoint,
    pathPrefix,
    token,
    datacenter,
    renderFailure: (_, { message }) => message,
    basicAuth: undefined,
    tls: {
      authorities: undefined,
      certificate: undefined,
      key: undefined,
      serverName: undefined,
      verify: true,
    },
    namespace,
    partition: undefined,
  });
}

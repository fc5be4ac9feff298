/** Client for browser pages and workers, which have `fetch` but no files or environment. */
import { fetchTransport } from "./fetch-transport.ts";
import { HttpClient } from "./http-client.ts";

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
  const { origin, protocol, host: authority, hostname, port, pathname } = new URL(address);
  const secure = protocol === "https:";
  const host = hostname.replaceAll(/[[\]]/gu, "");
  return new HttpClient(fetchTransport(origin), {
    endpoint: { kind: "tcp", secure, authority, host, port: Number(port || (secure ? 443 : 80)) },
    pathPrefix: pathname.replace(/\/$/u, ""),
    token,
    datacenter,
    renderFailure: (_, { message }) => message,
    basicAuth: undefined,
    namespace,
    partition: undefined,
  });
}

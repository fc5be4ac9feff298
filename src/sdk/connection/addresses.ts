import { parseAddress } from "../../client/http/address.ts";
import type { HttpEndpoint } from "../../client/http/transport.ts";
import { parseGoBool } from "../../lib/go/bool.ts";
import type { ConsulOptions } from "../options.ts";
import { variable } from "../runtime.ts";

export interface AgentAddress {
  /** The address as a URL, without credentials. */
  readonly text: string;
  /** `host:port`, or the path of the socket. */
  readonly host: string;
  readonly origin: string;
  readonly pathPrefix: string;
  readonly endpoint: HttpEndpoint;
}

/** Parses the addresses of the options or the environment. Throws `TypeError`. */
export function addressesOf({ address }: ConsulOptions): readonly AgentAddress[] {
  const given = address ?? variable("CONSUL_HTTP_ADDR") ?? "127.0.0.1:8500";
  const isSecure = address === undefined && parseGoBool(variable("CONSUL_HTTP_SSL") ?? "") === true;
  const list = typeof given === "string" ? [given] : given;
  if (list.length === 0) throw new TypeError("the list of addresses is empty");
  return list.map((one) => parse(one.trim(), isSecure ? "https" : "http"));
}

function parse(address: string, scheme: string): AgentAddress {
  if (/^unix:\/\/./u.test(address)) {
    const host = address.slice("unix://".length);
    return {
      text: address,
      host,
      origin: `${scheme}://localhost`,
      ...parseAddress(address, scheme === "https"),
    };
  }
  // "http://" does not turn off TLS that the environment enabled.
  const url = address.includes("://") ? address.replace(/^http:/iu, `${scheme}:`) : `${scheme}://${address}`;
  const text = baseUrlOf(url);
  const { origin, hostname, port, protocol } = new URL(text);
  const defaultPort = protocol === "https:" ? "443" : "80";
  return {
    text,
    host: `${hostname}:${port === "" ? defaultPort : port}`,
    origin,
    ...parseAddress(text, false),
  };
}

/** Returns the origin and path of an address. Drops credentials and the query, so that no message shows them. */
function baseUrlOf(address: string): string {
  const path = /^https?:\/\/[^/?#]+([^?#]*)/iu.exec(address)?.[1];
  if (path !== undefined && URL.canParse(address)) return new URL(address).origin + path;
  const shown = address.replace(/:\/\/.*@/su, "://").replace(/\?.*/su, "");
  throw new TypeError(`the agent's address must be a URL such as http://127.0.0.1:8500, not ${shown}`);
}

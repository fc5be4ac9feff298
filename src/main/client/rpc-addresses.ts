import type { Config } from "../../config/config.ts";
import { parseHostPort, type Net, type NetAddress } from "../../lib/net.ts";

/** Resolves an RPC address, whose port is optional. */
export async function addressesOf(
  { config, net }: { readonly config: Config; readonly net: Net },
  text: string,
): Promise<readonly NetAddress[]> {
  const given = parseHostPort(text) ?? { host: text.replace(/^\[|\]$/gu, ""), port: config.ports.server };
  return (await net.resolve(given.host)).map((host) => ({ host, port: given.port }));
}

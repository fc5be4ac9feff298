/** Enforces `http_config.allow_write_http_from`. */
import { networkContains, parseCidr, parseIp, type IpNetwork } from "../../lib/ip.ts";
import { HttpError, type HttpRequest } from "../types.ts";

/** Methods that Consul treats as read-only. */
const reading: ReadonlySet<string> = new Set(["GET", "HEAD", "OPTIONS"]);

/**
 * Returns a check that throws `HttpError` 403 for writes from outside `networks`. An empty list allows all. Unix socket
 * clients have no address, so they count as outside.
 */
export function writeAccess(networks: readonly string[]): (request: HttpRequest) => void {
  const allowed = networks.map(parseCidr).filter((network): network is IpNetwork => network !== undefined);
  if (networks.length === 0) return () => undefined;
  return ({ method, remoteAddress }) => {
    if (reading.has(method)) return;
    const ip = parseIp(remoteAddress);
    if (ip === undefined || !allowed.some((network) => networkContains(network, ip))) {
      throw new HttpError(403, "Access is restricted");
    }
  };
}

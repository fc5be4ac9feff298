/**
 * `provider=scaleway`: Instances with a tag.
 *
 * Sources: the Scaleway API references for Instances (List all Instances) and IPAM (List existing IPs); Consul's cloud
 * auto-join documentation.
 */
import { ownValue } from "../../lib/own-value.ts";
import { listAt, textAt } from "../../lib/text/json-path.ts";
import { allPages, getJson, nonEmpty, requiredSetting, type Discover } from "./host.ts";

const pageSize = 100;

/** Legacy zone names that Consul accepts. */
const oldNames: Readonly<Record<string, string>> = { par1: "fr-par-1", ams1: "nl-ams-1" };

export const discoverScaleway: Discover = async (setting, host) => {
  const region = requiredSetting(setting, "region");
  const tag = requiredSetting(setting, "tag_name");
  const headers = { "X-Auth-Token": requiredSetting(setting, "token") };
  const zone = encodeURIComponent(ownValue(oldNames, region) ?? region);
  const base = host.environment("SCW_API_URL").replace(/\/+$/u, "") || "https://api.scaleway.com";

  /** Addresses from a private network must be looked up in IPAM. */
  const networkAddress = async (server: unknown): Promise<string> => {
    const [card] = listAt(server, "private_nics");
    if (card === undefined) return "";
    const query = new URLSearchParams({
      private_network_id: textAt(card, "private_network_id"),
      resource_id: textAt(card, "id"),
      is_ipv6: "false",
    });
    const url = `${base}/ipam/v1/regions/${zone.replace(/-\d+$/u, "")}/ips?${query.toString()}`;
    return textAt(await getJson(host, url, headers), "ips", "0", "address").replace(/\/\d+$/u, "");
  };

  return allPages(async (page) => {
    const url = `${base}/instance/v1/zones/${zone}/servers?per_page=${pageSize}&page=${page || "1"}`;
    const servers = listAt(await getJson(host, url, headers), "servers");
    const found: string[] = [];
    for (const server of servers.filter((one) => listAt(one, "tags").includes(tag))) {
      found.push(...nonEmpty(textAt(server, "private_ip") || (await networkAddress(server))));
    }
    return { found, next: servers.length < pageSize ? "" : String(Number(page || "1") + 1) };
  });
};

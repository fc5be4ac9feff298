/**
 * `provider=linode`: Linodes in a region or with a tag.
 *
 * Sources: the Linode API reference (List Linodes, Networking information list, filtering); Consul's cloud auto-join
 * documentation.
 */
import { ownValue } from "../../lib/own-value.ts";
import { at, listAt, textAt } from "../../lib/text/json-path.ts";
import { allPages, getJson, nonEmpty, requiredSetting, type Discover, type Setting } from "./host.ts";

const pageSize = 500;

/** JSON path of each address type. */
const addressPaths: Readonly<Record<string, readonly string[]>> = {
  private_v4: ["ipv4", "private", "0", "address"],
  public_v4: ["ipv4", "public", "0", "address"],
  private_v6: ["ipv6", "link_local", "address"],
  public_v6: ["ipv6", "slaac", "address"],
};

export const discoverLinode: Discover = async (setting, host) => {
  const [region, tag] = [setting("region"), setting("tag_name")];
  const addressPath = ownValue(addressPaths, setting("address_type")) ?? addressPaths["private_v4"] ?? [];
  const either: Setting = (name) => setting(name) || host.environment("LINODE_TOKEN");
  const headers = { Authorization: `Bearer ${requiredSetting(either, "api_token")}` };
  const filter = JSON.stringify({
    ...(region === "" ? {} : { region }),
    ...(tag === "" ? {} : { tags: tag }),
  });
  const base = host.environment("LINODE_URL").replace(/\/+$/u, "") || "https://api.linode.com/v4";

  return allPages(async (page) => {
    const url = `${base}/linode/instances?page=${page || "1"}&page_size=${pageSize}`;
    const response = await getJson(host, url, { ...headers, "X-Filter": filter });

    const found: string[] = [];
    for (const linode of listAt(response, "data")) {
      const addresses = await getJson(
        host,
        `${base}/linode/instances/${String(at(linode, "id"))}/ips`,
        headers,
      );
      found.push(...nonEmpty(textAt(addresses, ...addressPath)));
    }

    const number = Number(page || "1");
    return { found, next: number < Number(at(response, "pages") ?? 1) ? String(number + 1) : "" };
  });
};

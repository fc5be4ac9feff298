/**
 * `provider=digitalocean`: Droplets with a tag.
 *
 * Sources: the DigitalOcean API reference (List All Droplets); Consul's cloud auto-join documentation.
 */
import { at, listAt, textAt } from "../../lib/text/json-path.ts";
import { allPages, getJson, requiredSetting, type Discover } from "./host.ts";

const pageSize = 200;

export const discoverDigitalOcean: Discover = async (setting, host) => {
  const region = setting("region");
  const headers = { Authorization: `Bearer ${requiredSetting(setting, "api_token")}` };
  const tag = requiredSetting(setting, "tag_name");
  return allPages(async (page) => {
    const query = new URLSearchParams({ tag_name: tag, per_page: String(pageSize), page: page || "1" });
    const url = `https://api.digitalocean.com/v2/droplets?${query.toString()}`;
    const response = await getJson(host, url, headers);
    const found = listAt(response, "droplets")
      .filter((droplet) => region === "" || textAt(droplet, "region", "slug") === region)
      .flatMap((droplet) =>
        listAt(droplet, "networks", "v4")
          .filter((network) => textAt(network, "type") === "private")
          .map((network) => textAt(network, "ip_address"))
          .slice(0, 1),
      );
    const isLast = at(response, "links", "pages", "next") === undefined;
    return { found, next: isLast ? "" : String(Number(page || "1") + 1) };
  });
};

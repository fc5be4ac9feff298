/**
 * `provider=gce`: Google Compute Engine instances with a network tag.
 *
 * Sources: the Compute Engine API reference (instances.aggregatedList); Consul's cloud auto-join documentation.
 */
import { GoRegexp } from "../../../lib/go/regexp.ts";
import { at, listAt, textAt } from "../../../lib/text/json-path.ts";
import { readGoogleMetadata, googleToken } from "./google-access.ts";
import { allPages, DiscoveryError, getJson, nonEmpty, requiredSetting, type Discover } from "../host.ts";

const pageSize = 500;
/** Asks for a partial response: the metadata of one instance can have 512 kB. */
const fields = "nextPageToken,items/*/instances(tags/items,networkInterfaces/networkIP)";

export const discoverGce: Discover = async (setting, host) => {
  const tag = requiredSetting(setting, "tag_value");
  const isWanted = zoneFilter(setting("zone_pattern"));
  const project = setting("project_name") || (await readGoogleMetadata(host, "project/project-id")).trim();
  const headers = { Authorization: `Bearer ${await googleToken(setting("credentials_file"), host)}` };
  const url = `https://compute.googleapis.com/compute/v1/projects/${encodeURIComponent(project)}/aggregated/instances`;
  return allPages(async (page) => {
    // A zone that is down does not hide the others.
    const query = new URLSearchParams({ maxResults: String(pageSize), returnPartialSuccess: "true", fields });
    if (page !== "") query.set("pageToken", page);
    const response = await getJson(host, `${url}?${query.toString()}`, headers);
    const machines = Object.entries(at(response, "items") ?? {}).flatMap(([scope, found]) =>
      isWanted(scope.replace(/^zones\//u, "")) ? listAt(found, "instances") : [],
    );
    const tagged = machines.filter((machine) => listAt(machine, "tags", "items").includes(tag));
    return {
      found: tagged.flatMap((machine) => nonEmpty(textAt(machine, "networkInterfaces", "0", "networkIP"))),
      next: textAt(response, "nextPageToken"),
    };
  });
};

/** Returns a predicate that matches the whole zone name. */
function zoneFilter(pattern: string): (zone: string) => boolean {
  if (pattern === "") return () => true;
  const anchored = `^(?:${pattern})$`;
  const compiled = GoRegexp.compile(anchored);
  if (!(compiled instanceof GoRegexp)) {
    throw new DiscoveryError(`zone_pattern: ${compiled.problem.replace(anchored, () => pattern)}`);
  }
  return (zone) => compiled.test(zone);
}

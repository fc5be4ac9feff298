/**
 * `provider=vsphere`: VMware vCenter VMs with a tag.
 *
 * Tags come from the REST API and guest addresses from the SOAP API. Sources: the vSphere Automation API reference
 * (cis/session, cis/tagging); Consul's cloud auto-join documentation.
 */
import { networkContains, parseCidr, parseIp } from "../../lib/ip.ts";
import { at, listAt, textAt } from "../../lib/text/json-path.ts";
import {
  requestJson,
  basicAuthHeader,
  DiscoveryError,
  requiredSetting,
  bestEffort,
  type CloudHost,
  type Discover,
} from "./host.ts";
import { guestAddresses, type VsphereUser } from "./vsphere-guests.ts";

export const discoverVsphere: Discover = async (setting, host) => {
  const names = {
    category: requiredSetting(setting, "category_name"),
    tag: requiredSetting(setting, "tag_name"),
  };
  const either = (name: string, variable: string): string =>
    requiredSetting(() => setting(name) || host.environment(variable), name);
  const server = `https://${either("host", "VSPHERE_SERVER")}`;
  const user = { name: either("user", "VSPHERE_USER"), password: either("password", "VSPHERE_PASSWORD") };
  const isTrusted = setting("insecure_ssl") || host.environment("VSPHERE_ALLOW_UNVERIFIED_SSL");
  const tls = { skipsVerify: /^(?:1|t|true)$/iu.test(isTrusted) };
  const secured: CloudHost = { ...host, call: (call) => host.call({ ...call, tls }) };
  const rest = await openRest(secured, `${server}/rest/com/vmware/cis`, user);
  try {
    const machines = await taggedMachines(rest.call, names);
    if (machines.length === 0) return [];
    const addresses = await guestAddresses({ host: secured, url: `${server}/sdk`, user }, machines);
    return addresses.filter(isUseful);
  } finally {
    await rest.close();
  }
};

/** Sends a `GET`, or a `POST` if `posted` is given, even as null. Returns the response's `value`. */
type RestCall = (path: string, posted?: object | null) => Promise<unknown>;

async function openRest(
  host: CloudHost,
  base: string,
  { name, password }: VsphereUser,
): Promise<{ readonly call: RestCall; close(): Promise<void> }> {
  const session = {
    method: "POST",
    url: `${base}/session`,
    headers: basicAuthHeader(name, password),
    body: "",
  };
  const headers = { "vmware-api-session-id": textAt(await requestJson(host, session), "value") };

  return {
    call: async (path, posted) => {
      const [method, body] = posted === undefined ? ["GET", ""] : ["POST", JSON.stringify(posted)];
      const typed = { ...headers, "Content-Type": "application/json" };
      return at(
        await requestJson(host, { method, url: `${base}/tagging/${path}`, headers: typed, body }),
        "value",
      );
    },
    // vCenter limits the number of sessions.
    close: () => bestEffort(host.call({ method: "DELETE", url: `${base}/session`, headers, body: "" })),
  };
}

/** Returns the IDs of the tagged VMs. */
async function taggedMachines(
  send: RestCall,
  names: { readonly category: string; readonly tag: string },
): Promise<readonly string[]> {
  const named = async (kind: "category" | "tag", ids: unknown): Promise<string> => {
    for (const id of listAt(ids).map(String)) {
      if (textAt(await send(`${kind}/id:${encodeURIComponent(id)}`), "name") === names[kind]) return id;
    }
    throw new DiscoveryError(`${kind} name ${JSON.stringify(names[kind])} not found`);
  };
  const category = await named("category", await send("category"));
  const inCategory = `tag/id:${encodeURIComponent(category)}?~action=list-tags-for-category`;
  const tag = await named("tag", await send(inCategory, { category_id: category }));
  const association = `tag-association/id:${encodeURIComponent(tag)}`;
  const objects = await send(`${association}?~action=list-attached-objects`, null);
  return listAt(objects)
    .filter((object) => textAt(object, "type") === "VirtualMachine")
    .map((object) => textAt(object, "id"));
}

/** Loopback, link-local and multicast ranges. */
const local = ["127.0.0.0/8", "::1/128", "169.254.0.0/16", "fe80::/10", "224.0.0.0/4", "ff00::/8"].flatMap(
  (text) => parseCidr(text) ?? [],
);

function isUseful(address: string): boolean {
  const ip = parseIp(address);
  return ip !== undefined && !local.some((network) => networkContains(network, ip));
}

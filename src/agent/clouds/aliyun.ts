/**
 * `provider=aliyun`: running Alibaba Cloud ECS instances with a tag.
 *
 * Sources: the ECS API reference (DescribeInstances; "Request signatures"); Consul's cloud auto-join documentation.
 * Requests match Consul's.
 */
import { at, listAt, textAt } from "../../lib/text/json-path.ts";
import { percentEncode } from "../../lib/text/percent-encode.ts";
import { allPages, getJson, requiredSetting, type Discover } from "./host.ts";
import { hmac } from "./hmac.ts";

const pageSize = 100;

export const discoverAliyun: Discover = async (setting, host) => {
  const region = requiredSetting(setting, "region");
  const keyId = requiredSetting(setting, "access_key_id");
  const secret = requiredSetting(setting, "access_key_secret");
  const tag = { "Tag.1.Key": requiredSetting(setting, "tag_key"), "Tag.1.Value": setting("tag_value") };
  const base = host.environment("ECS_ENDPOINT").replace(/\/+$/u, "") || `https://ecs.${region}.aliyuncs.com`;

  return allPages(async (page) => {
    const number = Number(page || "1");
    const query = await signedQuery(secret, {
      Action: "DescribeInstances",
      Version: "2014-05-26",
      Format: "JSON",
      AccessKeyId: keyId,
      SignatureMethod: "HMAC-SHA1",
      SignatureVersion: "1.0",
      SignatureNonce: crypto.randomUUID(),
      Timestamp: new Date(host.wallMs()).toISOString().replace(/\.\d+Z$/u, "Z"),
      RegionId: region,
      Status: "Running",
      PageNumber: String(number),
      PageSize: String(pageSize),
      ...tag,
    });

    const response = await getJson(host, `${base}/?${query}`, {});
    const isLast = number * pageSize >= Number(at(response, "TotalCount") ?? 0);
    return {
      found: listAt(response, "Instances", "Instance").flatMap(addressesOf),
      next: isLast ? "" : String(number + 1),
    };
  });
};

function addressesOf(machine: unknown): readonly string[] {
  const isClassic = textAt(machine, "InstanceNetworkType") === "classic";
  const fieldPath = isClassic ? ["InnerIpAddress"] : ["VpcAttributes", "PrivateIpAddress"];
  return listAt(machine, ...fieldPath, "IpAddress").map(String);
}

/** Returns the signed query string for a `GET`. */
export async function signedQuery(
  secret: string,
  parameters: Readonly<Record<string, string>>,
): Promise<string> {
  const query = Object.entries(parameters)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, value]) => `${percentEncode(name)}=${percentEncode(value)}`)
    .join("&");
  const signature = await hmac("SHA-1", `${secret}&`, `GET&%2F&${percentEncode(query)}`);
  return `${query}&Signature=${percentEncode(signature.toBase64())}`;
}

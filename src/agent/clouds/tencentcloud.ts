/**
 * `provider=tencentcloud`: running Tencent Cloud CVM instances with a tag.
 *
 * Sources: the CVM API reference (DescribeInstances; "Signature v3"); Consul's cloud auto-join documentation. Requests
 * match Consul's.
 */
import { ownValue } from "../../lib/own-value.ts";
import { at, listAt, textAt } from "../../lib/text/json-path.ts";
import { hmac, sha256Hex } from "./hmac.ts";
import { allPages, requestJson, DiscoveryError, nonEmpty, requiredSetting, type Discover } from "./host.ts";

const pageSize = 100;
const addressFields: Readonly<Record<string, string>> = {
  "": "PrivateIpAddresses",
  private_v4: "PrivateIpAddresses",
  public_v4: "PublicIpAddresses",
};

export const discoverTencentCloud: Discover = async (setting, host) => {
  const type = setting("address_type");
  const addressField = ownValue(addressFields, type);
  if (addressField === undefined) throw new DiscoveryError(`invalid address_type ${type}`);

  const region = requiredSetting(setting, "region");
  const keys = {
    id: requiredSetting(setting, "access_key_id"),
    secret: requiredSetting(setting, "access_key_secret"),
  };
  const filters = [
    { Name: "instance-state", Values: ["RUNNING"] },
    { Name: `tag:${requiredSetting(setting, "tag_key")}`, Values: [setting("tag_value")] },
  ];

  return allPages(async (page) => {
    const first = Number(page || "0");
    const body = JSON.stringify({ Filters: filters, Offset: first, Limit: pageSize });
    const seconds = Math.floor(host.wallMs() / 1_000);
    const response = await requestJson(host, {
      method: "POST",
      url: `https://${apiHost}/`,
      headers: {
        "Content-Type": contentType,
        Authorization: await authorization(keys, { host: apiHost, body, seconds }),
        "X-TC-Action": "DescribeInstances",
        "X-TC-Version": "2017-03-12",
        "X-TC-Region": region,
        "X-TC-Timestamp": String(seconds),
        "X-TC-Language": "en-US",
      },
      body,
    });
    const problem = textAt(response, "Response", "Error", "Message");
    if (problem !== "") throw new DiscoveryError(`${apiHost} refused: ${problem}`);

    const machines = listAt(response, "Response", "InstanceSet");
    const next = first + pageSize;
    return {
      found: machines.flatMap((machine) => nonEmpty(textAt(machine, addressField, "0"))),
      next: next < Number(at(response, "Response", "TotalCount") ?? 0) ? String(next) : "",
    };
  });
};

const apiHost = "cvm.tencentcloudapi.com";
const contentType = "application/json";
const algorithm = "TC3-HMAC-SHA256";

export interface SignedParts {
  readonly host: string;
  readonly body: string;
  /** Unix time. */
  readonly seconds: number;
}

/** Returns the `Authorization` header for a JSON `POST`. */
export async function authorization(
  { id, secret }: { readonly id: string; readonly secret: string },
  { host, body, seconds }: SignedParts,
): Promise<string> {
  const date = new Date(seconds * 1_000).toISOString().slice(0, 10);
  const scope = `${date}/cvm/tc3_request`;
  const signedHeaders = "content-type;host";
  const head = `content-type:${contentType}\nhost:${host}\n`;
  const request = ["POST", "/", "", head, signedHeaders, await sha256Hex(body)].join("\n");
  const text = [algorithm, seconds, scope, await sha256Hex(request)].join("\n");
  let key = await hmac("SHA-256", `TC3${secret}`, date);
  for (const part of ["cvm", "tc3_request"]) key = await hmac("SHA-256", key, part);
  const signature = (await hmac("SHA-256", key, text)).toHex();
  return `${algorithm} Credential=${id}/${scope}, SignedHeaders=${signedHeaders}, Signature=${signature}`;
}

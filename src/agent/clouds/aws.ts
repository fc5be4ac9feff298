/**
 * `provider=aws`: running EC2 instances or ECS tasks with a tag.
 *
 * Sources: the Amazon EC2 API reference (DescribeInstances); Consul's cloud auto-join documentation.
 */
import { findAwsCredentials } from "../../aws/credentials.ts";
import { credentialsOf, type AwsCredentials } from "../../aws/keys.ts";
import { metadataRegion } from "../../aws/metadata.ts";
import { findAwsRegion } from "../../aws/profiles.ts";
import { awsProblem } from "../../aws/replies.ts";
import { awsFormHeaders } from "../../aws/signature.ts";
import { signedCall, type AwsAccess } from "./aws-call.ts";
import {
  allPages,
  DiscoveryError,
  nonEmpty,
  requiredSetting,
  responseError,
  withCallOptions,
  type Discover,
} from "./host.ts";
import type { CloudHost, Setting } from "./host.ts";
import { below, parseXml, textBelow } from "./xml.ts";

export const discoverAws: Discover = async (setting, plainHost) => {
  const tag = { key: requiredSetting(setting, "tag_key"), value: setting("tag_value") };
  const bundle = plainHost.environment("AWS_CA_BUNDLE");
  const authority = bundle === "" ? "" : await plainHost.readFile(bundle);
  const host = withCallOptions(plainHost, { tls: { authority } });
  const access: AwsAccess = {
    host,
    region: setting("region") || (await ownRegion(host)),
    credentials: await loadCredentials(setting, host),
    endpoint: endpointOf(setting("endpoint")),
  };
  if (setting("service") !== "ecs") return findMachines(access, tag, addressType(setting("addr_type")));
  const { findTasks } = await import("./aws-ecs.ts");
  return findTasks(access, tag, { cluster: setting("ecs_cluster"), family: setting("ecs_family") });
};

/** AWS's own tools accept a host without a scheme. */
function endpointOf(text: string): string {
  return text === "" || /^https?:\/\//iu.test(text) ? text : `https://${text}`;
}

async function loadCredentials(setting: Setting, host: CloudHost): Promise<AwsCredentials> {
  const configured = credentialsOf(setting, ["access_key_id", "secret_access_key", "session_token"]);
  const found = configured ?? (await findAwsCredentials(host));
  if (found === undefined) {
    throw new DiscoveryError(
      "no AWS credentials: attach an instance role, or set access_key_id and secret_access_key",
    );
  }
  return found;
}

/** Prefers the region in which this task or instance runs to that of the environment, as Consul does. */
async function ownRegion(host: CloudHost): Promise<string> {
  const region = (await metadataRegion(host)) ?? (await findAwsRegion(host));
  if (region === undefined) throw new DiscoveryError("no AWS region: set region");
  return region;
}

const addressTypes = ["private_v4", "public_v4", "public_v6"] as const;
type AddressType = (typeof addressTypes)[number];

function addressType(wanted: string): AddressType {
  return addressTypes.find((type) => type === wanted) ?? "private_v4";
}

const pageSize = 1_000;

async function findMachines(
  access: AwsAccess,
  tag: { readonly key: string; readonly value: string },
  type: AddressType,
): Promise<readonly string[]> {
  return allPages(async (page) => {
    const form = new URLSearchParams({
      Action: "DescribeInstances",
      Version: "2016-11-15",
      "Filter.1.Name": `tag:${tag.key}`,
      "Filter.1.Value.1": tag.value,
      "Filter.2.Name": "instance-state-name",
      "Filter.2.Value.1": "running",
      MaxResults: String(pageSize),
      ...(page === "" ? {} : { NextToken: page }),
    });
    const call = await signedCall(access, "ec2", { headers: awsFormHeaders, body: form.toString() });
    const reply = await access.host.call(call);
    if (reply.status !== 200) throw responseError(call, reply, awsProblem(reply.status, reply.body));
    return readMachines(reply.body, type);
  });
}

/** Parses the addresses of a DescribeInstances response. Throws `DiscoveryError`. */
function readMachines(
  xml: string,
  type: AddressType,
): { readonly found: readonly string[]; readonly next: string } {
  const root = parseXml(xml);
  if (root?.localName !== "DescribeInstancesResponse") {
    throw new DiscoveryError("EC2 did not return a list of instances");
  }

  const machines = below(root, "reservationSet", "item", "instancesSet", "item");
  return {
    found: machines.flatMap((machine) => {
      switch (type) {
        case "private_v4":
          return nonEmpty(textBelow(machine, "privateIpAddress"));
        case "public_v4":
          return nonEmpty(textBelow(machine, "ipAddress"));
        case "public_v6":
          return below(machine, "networkInterfaceSet", "item", "ipv6AddressesSet", "item").flatMap(
            (address) => nonEmpty(textBelow(address, "ipv6Address")),
          );
      }
    }),
    next: textBelow(root, "nextToken"),
  };
}

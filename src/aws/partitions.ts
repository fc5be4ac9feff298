/** AWS partitions and the endpoints of their services. Source: partitions.json of the AWS SDKs. */
import type { VendorHost } from "../ports/vendor-host.ts";

export interface AwsPartition {
  /** Second field of an ARN. */
  readonly id: string;
  readonly regionPrefix: string;
  readonly dnsSuffix: string;
  /** Signing region of global services such as IAM. */
  readonly globalRegion: string;
}

const commercial: AwsPartition = {
  id: "aws",
  regionPrefix: "",
  dnsSuffix: "amazonaws.com",
  globalRegion: "us-east-1",
};

const others: readonly AwsPartition[] = (
  [
    ["aws-cn", "cn-", "amazonaws.com.cn", "cn-north-1"],
    ["aws-us-gov", "us-gov-", "amazonaws.com", "us-gov-west-1"],
    ["aws-eusc", "eusc-", "amazonaws.eu", "eusc-de-east-1"],
    ["aws-iso", "us-iso-", "c2s.ic.gov", "us-iso-east-1"],
    ["aws-iso-b", "us-isob-", "sc2s.sgov.gov", "us-isob-east-1"],
    ["aws-iso-e", "eu-isoe-", "cloud.adc-e.uk", "eu-isoe-west-1"],
    ["aws-iso-f", "us-isof-", "csp.hci.ic.gov", "us-isof-south-1"],
  ] as const
).map(([id, regionPrefix, dnsSuffix, globalRegion]) => ({ id, regionPrefix, dnsSuffix, globalRegion }));

/** Treats an unknown region as commercial, as the SDKs do. */
export function partitionOf(region: string): AwsPartition {
  return others.find(({ regionPrefix }) => region.startsWith(regionPrefix)) ?? commercial;
}

/** Returns the region of `arn:PARTITION:SERVICE:REGION:ACCOUNT:RESOURCE`; "" if it has none. */
export function regionOfArn(arn: string): string {
  return /^arn:[^:]*:[^:]*:([\w-]*):/u.exec(arn)?.[1] ?? "";
}

/** Returns the global region of an ARN's partition; "" for the commercial one, which has a global STS endpoint. */
export function stsRegionOfArn(arn: string): string {
  return others.find(({ id }) => arn.startsWith(`arn:${id}:`))?.globalRegion ?? "";
}

/** Returns the host name of a regional service. */
export function serviceHost(service: string, region: string): string {
  return `${service}.${region}.${partitionOf(region).dnsSuffix}`;
}

/** Returns the regional STS endpoint, or the global one for "". */
export function stsUrl(region: string): string {
  return `https://${region === "" ? "sts.amazonaws.com" : serviceHost("sts", region)}/`;
}

/** Returns the single IAM endpoint of a partition. */
export function iamUrl({ id, dnsSuffix, globalRegion }: AwsPartition): string {
  if (id === "aws") return `https://iam.${dnsSuffix}/`;
  return `https://iam.${id === "aws-us-gov" ? "us-gov" : globalRegion}.${dnsSuffix}/`;
}

/** Reports whether a name has the form of AWS's regions. Compatible stores use others, such as `auto`. */
export function isAwsRegion(name: string): boolean {
  return /^[a-z]+(?:-[a-z]+)+-\d+$/u.test(name);
}

/** Returns the region that an AWS endpoint expects in signatures; `undefined` for other hosts. */
export function regionOfStsUrl(url: string): string | undefined {
  const labels = (/^https:\/\/([^/:]+)/u.exec(url)?.[1] ?? "").split(".");
  if (labels.join(".") === "sts.amazonaws.com") return commercial.globalRegion;
  const region = labels[labels.findIndex((label) => label === "sts" || label === "sts-fips") + 1] ?? "";
  return isAwsRegion(region) ? region : undefined;
}

/** Returns `AWS_ENDPOINT_URL_<SERVICE>`, else `AWS_ENDPOINT_URL`, else the endpoint in the region. */
export function serviceUrl(host: Pick<VendorHost, "environment">, service: string, region: string): string {
  const isOn = (name: string): boolean => host.environment(name).toLowerCase() === "true";
  const custom =
    host.environment(`AWS_ENDPOINT_URL_${service.toUpperCase().replaceAll("-", "_")}`) ||
    host.environment("AWS_ENDPOINT_URL");
  if (custom !== "" && !isOn("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS")) return custom;
  const [usesFips, usesDualStack] = [isOn("AWS_USE_FIPS_ENDPOINT"), isOn("AWS_USE_DUALSTACK_ENDPOINT")];
  if (service === "sts" && !usesFips && !usesDualStack) return stsUrl(region);
  const effectiveRegion = region || commercial.globalRegion;
  const { id } = partitionOf(effectiveRegion);
  const isOrdinary = id === "aws-us-gov" && fipsInGovCloud.includes(service) && !usesDualStack;
  const name = usesFips && !isOrdinary ? `${service}-fips` : service;
  if (usesDualStack && service === "s3") {
    return `https://${serviceHost(`${name}.dualstack`, effectiveRegion)}/`;
  }
  const suffix = usesDualStack ? dualStackSuffixes[id] : undefined;
  return `https://${suffix === undefined ? serviceHost(name, effectiveRegion) : `${name}.${effectiveRegion}.${suffix}`}/`;
}

/** Services whose ordinary endpoint in GovCloud is the FIPS endpoint. */
const fipsInGovCloud: readonly string[] = ["acm-pca", "ec2", "sts"];

/** Domains of the endpoints with IPv6, by partition. */
const dualStackSuffixes: Readonly<Record<string, string>> = {
  aws: "api.aws",
  "aws-us-gov": "api.aws",
  "aws-cn": "api.amazonwebservices.com.cn",
  "aws-eusc": "api.amazonwebservices.eu",
};

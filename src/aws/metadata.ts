/**
 * The metadata services of ECS, EKS and EC2.
 *
 * Sources: the AWS SDKs and Tools Reference Guide (container and IMDS credential providers), the EC2 user guide.
 */
import { ProconsulError } from "../lib/errors.ts";
import { textAt, tryParseJson } from "../lib/text/json-path.ts";
import type { VendorHost } from "../ports/vendor-host.ts";
import { AwsCredentialsError, temporaryCredentialsOf, type AwsCredentials } from "./keys.ts";
import { regionOfArn } from "./partitions.ts";

const containerHost = "http://169.254.170.2";
const instanceHost = "http://169.254.169.254";
const instanceHostIpv6 = "http://[fd00:ec2::254]";
const rolesPath = "/latest/meta-data/iam/security-credentials/";
/** Short, because nothing answers outside of EC2. */
const instanceTimeoutMs = 1_000;

/** Parses the credentials that a metadata service returns. */
export function parseRoleCredentials(body: string): AwsCredentials | undefined {
  const json = tryParseJson(body);
  return temporaryCredentialsOf((name) => textAt(json, name), "Token");
}

/** Returns the credentials of the task's or pod's role; `undefined` outside of such a container. */
export async function containerCredentials(host: VendorHost): Promise<AwsCredentials | undefined> {
  const { environment } = host;
  const path = environment("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  const url = path === "" ? environment("AWS_CONTAINER_CREDENTIALS_FULL_URI") : containerHost + path;
  if (url === "") return undefined;
  const tokenFile = environment("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
  const token =
    tokenFile === ""
      ? environment("AWS_CONTAINER_AUTHORIZATION_TOKEN")
      : (await host.readFile(tokenFile)).trim();
  const headers = token === "" ? {} : { Authorization: token };
  const { status, body } = await host.call({ method: "GET", url, headers, body: "", bypassProxy: true });
  const keys = status === 200 ? parseRoleCredentials(body) : undefined;
  // The body is left out: it may hold secrets.
  if (keys === undefined) {
    throw new AwsCredentialsError(`AWS returned no credentials for the container role: status ${status}`);
  }
  return keys;
}

/** Returns the credentials of the instance profile; `undefined` without one, and outside of EC2. */
export async function instanceCredentials(host: VendorHost): Promise<AwsCredentials | undefined> {
  const read = await openInstanceMetadata(host);
  const [role = ""] = (await read(rolesPath)).trim().split(/\s+/u);
  if (role === "") return undefined;
  const keys = parseRoleCredentials(await read(rolesPath + role));
  if (keys === undefined) {
    throw new AwsCredentialsError(`AWS returned no credentials for the instance role ${role}`);
  }
  return keys;
}

/** Returns the region in which this task or instance runs; `undefined` outside of AWS. */
export async function metadataRegion(host: VendorHost): Promise<string | undefined> {
  const container = host.environment("ECS_CONTAINER_METADATA_URI_V4");
  if (container !== "") {
    const task = await host.call({
      method: "GET",
      url: `${container}/task`,
      headers: {},
      body: "",
      bypassProxy: true,
    });
    const region = regionOfArn(textAt(tryParseJson(task.body), "TaskARN"));
    if (region !== "") return region;
  }
  const read = await openInstanceMetadata(host);
  return (
    textAt(tryParseJson(await read("/latest/dynamic/instance-identity/document")), "region") || undefined
  );
}

/** Starts an IMDS session. The reader returns "" if the service is disabled, unreachable or lacks the path. */
async function openInstanceMetadata(host: VendorHost): Promise<(path: string) => Promise<string>> {
  const { environment } = host;
  const isOn = (name: string): boolean => environment(name).toLowerCase() === "true";
  const unavailable = (): Promise<string> => Promise.resolve("");
  if (isOn("AWS_EC2_METADATA_DISABLED")) return unavailable;

  const isIpv6 = environment("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE").toLowerCase() === "ipv6";
  const defaultHost = isIpv6 ? instanceHostIpv6 : instanceHost;
  const base = (environment("AWS_EC2_METADATA_SERVICE_ENDPOINT") || defaultHost).replace(/\/$/u, "");
  const send = async (
    method: string,
    path: string,
    headers: Readonly<Record<string, string>>,
  ): Promise<string> => {
    try {
      const near = { timeoutMs: instanceTimeoutMs, bypassProxy: true };
      const { status, body } = await host.call({ method, url: base + path, headers, body: "", ...near });
      return status === 200 ? body : "";
    } catch (error) {
      if (error instanceof ProconsulError) return "";
      throw error;
    }
  };

  const token = await send("PUT", "/latest/api/token", { "X-aws-ec2-metadata-token-ttl-seconds": "60" });
  // The IMDSv2 token does not reach containers behind an extra hop; IMDSv1 may still answer them.
  if (token === "" && isOn("AWS_EC2_METADATA_V1_DISABLED")) return unavailable;
  return (path) => send("GET", path, token === "" ? {} : { "X-aws-ec2-metadata-token": token });
}

/**
 * Bearer token of the aws-iam auth method: a signed request to STS, which the servers send on our behalf.
 *
 * Sources: Consul's aws-iam auth method; the API references of STS and IAM.
 */
import { findAwsCredentials } from "../../../aws/credentials.ts";
import { callerIdentityBody, goHeadersJson, identityProof } from "../../../aws/identity-proof.ts";
import type { AwsCredentials } from "../../../aws/keys.ts";
import { iamUrl, partitionOf, stsUrl } from "../../../aws/partitions.ts";
import { findAwsRegion } from "../../../aws/profiles.ts";
import { awsProblem, xmlText } from "../../../aws/replies.ts";
import { awsFormHeaders, signAwsRequest, type AwsRequest } from "../../../aws/signature.ts";
import { ProconsulError } from "../../../lib/errors.ts";
import { decodeNamedFile } from "../../../lib/text/text-file.ts";
import type { VendorHost } from "../../../ports/vendor-host.ts";
import { CommandFailure } from "../../command.ts";
import type { CliHost } from "../../host.ts";
import type { AwsFlagValues } from "./aws-flags.ts";

const serverIdHeader = "X-Consul-IAM-ServerID";
const timeoutMs = 10_000;

/**
 * Builds the IAM GetRole or GetUser request for `arn`, which yields tags and path. Throws `CommandFailure` for other
 * entity types.
 */
function entityBody(arn: string): string {
  const [type = "", ...names] = (arn.split(":")[5] ?? "").split("/");
  // For an assumed role, the last segment is the session name.
  const name = (type === "assumed-role" ? names[0] : names.at(-1)) ?? "";
  const form = { Version: "2010-05-08" };
  if (type === "role" || type === "assumed-role") {
    return new URLSearchParams({ Action: "GetRole", RoleName: name, ...form }).toString();
  }
  if (type === "user") return new URLSearchParams({ Action: "GetUser", UserName: name, ...form }).toString();
  throw new CommandFailure(`Error with aws-iam auth method: entity ${type} is not an IAM role or IAM user`);
}

/** Returns the headers that carry a signed IAM request for the caller's role or user. Asks STS for its ARN. */
async function entityHeaders(
  host: VendorHost,
  credentials: AwsCredentials,
  identity: AwsRequest,
): Promise<Readonly<Record<string, string>>> {
  const { status, body } = await host.call(await signAwsRequest(identity, credentials, host.wallMs()));
  const arn = xmlText(body, "Arn");
  if (status !== 200 || arn === "") {
    throw new CommandFailure(`Error with aws-iam auth method: ${awsProblem(status, body)}`);
  }

  const partition = partitionOf(identity.region);
  const iam = {
    url: iamUrl(partition),
    service: "iam",
    region: partition.globalRegion,
    body: entityBody(arn),
  };
  const entity = await signAwsRequest({ ...identity, ...iam }, credentials, host.wallMs());

  return {
    "X-Consul-IAM-GetEntity-Method": entity.method,
    "X-Consul-IAM-GetEntity-URL": entity.url,
    "X-Consul-IAM-GetEntity-Headers": goHeadersJson(entity.headers),
    "X-Consul-IAM-GetEntity-Body": entity.body,
  };
}

/** The bearer token for an auth method of the type aws-iam. */
export async function awsBearerToken(host: CliHost, flags: AwsFlagValues): Promise<string> {
  const sources: VendorHost = {
    environment: (name) => host.env[name] ?? "",
    readFile: async (path) => decodeNamedFile(path, await host.files.read(path)),
    call: (call) => host.callVendor({ timeoutMs, ...call }),
    run: ({ argv }) => host.outputOf(argv),
    wallMs: () => host.clock.wallMs(),
  };
  const given = {
    accessKeyId: flags["aws-access-key-id"],
    secretAccessKey: flags["aws-secret-access-key"],
    sessionToken: flags["aws-session-token"],
  };

  try {
    const region = flags["aws-region"] || (await findAwsRegion(sources));
    if (region === undefined) {
      throw new CommandFailure("Error with aws-iam auth method: AWS region not found");
    }

    const credentials = given.accessKeyId === "" ? await findAwsCredentials(sources) : given;
    if (credentials === undefined) {
      throw new CommandFailure("Error with aws-iam auth method: AWS credentials not found");
    }

    const serverId = flags["aws-server-id-header-value"];
    const identity: AwsRequest = {
      url: flags["aws-sts-endpoint"] || stsUrl(region),
      service: "sts",
      region,
      headers: { ...awsFormHeaders, ...(serverId === "" ? {} : { [serverIdHeader]: serverId }) },
      body: callerIdentityBody,
    };

    const entity = flags["aws-include-entity"] ? await entityHeaders(sources, credentials, identity) : {};
    const request = { ...identity, headers: { ...identity.headers, ...entity } };
    return JSON.stringify(identityProof(await signAwsRequest(request, credentials, sources.wallMs())));
  } catch (error) {
    if (error instanceof CommandFailure || !(error instanceof ProconsulError)) throw error;
    throw new CommandFailure(`Error with aws-iam auth method: ${error.message}`);
  }
}

/** Resolves the region, endpoint, CA and credentials of an S3 destination, with the AWS SDKs' settings as defaults. */
import { findAwsCredentials } from "../../../aws/credentials.ts";
import { AwsCredentialsError, type AwsCredentials } from "../../../aws/keys.ts";
import { isAwsRegion, serviceUrl } from "../../../aws/partitions.ts";
import { environmentWithProfile, findAwsRegion } from "../../../aws/profiles.ts";
import { assumeRole, assumeRoleWithWebIdentity } from "../../../aws/sts.ts";
import { percentEncode } from "../../../lib/text/percent-encode.ts";
import { BackupError, type S3Destination } from "../../../ports/backup-store.ts";
import { parseIp } from "../../../lib/ip.ts";
import { withCallOptions, type CloudHost } from "../host.ts";
import { endpointUrl, withVariables } from "./transfer.ts";

export interface S3Access {
  readonly region: string;
  /** Without a trailing slash. */
  readonly bucketUrl: string;
  /** CA certificates in PEM; "" selects the system's. */
  readonly authority: string;
  readonly credentials: AwsCredentials;
}

/** Rejects with a `ProconsulError`. */
export async function loadS3Access(settings: S3Destination, plain: CloudHost): Promise<S3Access> {
  const configured = { ...plain, environment: await environmentWithProfile(plain) };
  const bundle = configured.environment("AWS_CA_BUNDLE");
  const authority = bundle === "" ? "" : await plain.readFile(bundle);
  const host = withCallOptions(configured, { tls: { authority } });
  const defaultRegion = await findAwsRegion(host);
  const region = settings.s3_region || defaultRegion;
  if (region === undefined) throw new BackupError("no AWS region: set s3_region or AWS_REGION");
  // Tokens of the global STS endpoint are invalid in opt-in regions. A role from the environment keeps its region.
  const usesBucketRegion = isAwsRegion(region) && (settings.role_arn !== "" || defaultRegion === undefined);
  const stsHost = withVariables(host, { AWS_REGION: usesBucketRegion ? region : "" });
  return {
    region,
    authority,
    bucketUrl: bucketUrl(settings, region, host),
    credentials: await loadCredentials(settings, stsHost),
  };
}

/** Puts the bucket into the host name, unless that would give an invalid name or break the wildcard certificate. */
export function bucketUrl(
  { s3_bucket, s3_endpoint, s3_force_path_style }: S3Destination,
  region: string,
  host: CloudHost,
): string {
  const base = endpointUrl(
    s3_endpoint || host.environment("AWS_S3_ENDPOINT") || serviceUrl(host, "s3", region),
  );
  const { hostname } = new URL(base);
  const isAddress = hostname === "localhost" || parseIp(hostname.replaceAll(/[[\]]/gu, "")) !== undefined;
  const isLabel = /^[a-z\d][a-z\d-]{1,61}[a-z\d]$/u.test(s3_bucket);
  if (s3_force_path_style || isAddress || !isLabel) return `${base}/${percentEncode(s3_bucket)}`;
  return base.replace("://", `://${s3_bucket}.`);
}

/** Prefers the configured keys to the default chain, and assumes the configured role with either. */
async function loadCredentials(settings: S3Destination, plain: CloudHost): Promise<AwsCredentials> {
  const sessionName =
    settings.role_session_name || plain.environment("AWS_ROLE_SESSION_NAME") || "consul-snapshot";
  const host = withVariables(plain, { AWS_ROLE_SESSION_NAME: sessionName });
  const ambientTokenFile = host.environment("AWS_WEB_IDENTITY_TOKEN_FILE");
  // Together, the two variables are one link of the default chain, which other keys precede.
  const isChained = ambientTokenFile !== "" && settings.web_identity_token_file === "";
  const role = {
    arn: settings.role_arn || (isChained ? "" : host.environment("AWS_ROLE_ARN")),
    sessionName,
  };

  const hasKeys = settings.access_key_id !== "";
  const tokenFile = settings.web_identity_token_file || (hasKeys ? "" : ambientTokenFile);
  const stsHost = settings.sts_endpoint === "" ? host : withStsEndpoint(host, settings.sts_endpoint);
  if (role.arn !== "" && tokenFile !== "") return assumeRoleWithWebIdentity(stsHost, role, tokenFile);

  const keys = hasKeys
    ? {
        accessKeyId: settings.access_key_id,
        secretAccessKey: settings.secret_access_key,
        sessionToken: settings.session_token,
      }
    : await findAwsCredentials(stsHost);
  if (keys === undefined) {
    throw new AwsCredentialsError(
      "no AWS credentials: set access_key_id or AWS_ACCESS_KEY_ID, add a profile to ~/.aws, or attach a role",
    );
  }
  return role.arn === "" ? keys : assumeRole(stsHost, role, keys);
}

function withStsEndpoint(host: CloudHost, endpoint: string): CloudHost {
  return withVariables(host, {
    AWS_ENDPOINT_URL_STS: `${endpointUrl(endpoint)}/`,
    AWS_IGNORE_CONFIGURED_ENDPOINT_URLS: "false",
  });
}

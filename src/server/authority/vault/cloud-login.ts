/**
 * Proofs of a cloud identity for Vault's aws, azure and gcp auth methods.
 *
 * Sources: Vault's API documentation of these methods; Consul 1.16 for the names of the parameters.
 */
import { findAwsCredentials, webIdentityCredentials } from "../../../aws/credentials.ts";
import { callerIdentityBody, identityProof } from "../../../aws/identity-proof.ts";
import { credentialsOf } from "../../../aws/keys.ts";
import { stsUrl } from "../../../aws/partitions.ts";
import { awsFormHeaders, signAwsRequest } from "../../../aws/signature.ts";
import { withRetries, type RetryPolicy } from "../../../lib/http-retry.ts";
import { textAt, tryParseJson } from "../../../lib/text/json-path.ts";
import type { VendorHost } from "../../../ports/vendor-host.ts";
import type { JsonObject } from "../../../wire/schema/codec.ts";
import { awsHost } from "../aws/host.ts";
import { CaError } from "../ca-store.ts";
import type { ExternalProviderDeps } from "../external.ts";

export interface LoginContext {
  readonly deps: ExternalProviderDeps;
  /** Vault's address, without a trailing slash. */
  readonly address: string;
  /** Cancels retries. */
  readonly stopped: AbortSignal;
}

/** Returns a parameter of the auth method. */
type Param = (name: string) => string;

/** Parameters that override variables of the credential chain. */
const awsParams: ReadonlyMap<string, string> = new Map([
  ["AWS_REGION", "region"],
  ["AWS_PROFILE", "profile"],
  ["AWS_SHARED_CREDENTIALS_FILE", "filename"],
  ["AWS_ROLE_ARN", "role_arn"],
  ["AWS_ROLE_SESSION_NAME", "role_session_name"],
  ["AWS_WEB_IDENTITY_TOKEN_FILE", "web_identity_token_file"],
]);

/** Signs an `sts:GetCallerIdentity` request with the keys in the parameters, a web identity or the chain. */
export async function awsLogin(text: Param, { deps, stopped }: LoginContext): Promise<JsonObject> {
  const machine = awsHost(deps, stopped);
  const host: VendorHost = {
    ...machine,
    environment: (name) => text(awsParams.get(name) ?? "") || machine.environment(name),
    // Permission to configure the CA must not allow running commands on the servers.
    run: (program) =>
      text("filename") === ""
        ? machine.run(program)
        : Promise.reject(new CaError("credential_process is not run for a 'filename' value")),
  };

  if ((text("access_key") === "") !== (text("secret_key") === "")) {
    throw new CaError("give both 'access_key' and 'secret_key', or neither");
  }
  const credentials =
    credentialsOf(text, ["access_key", "secret_key", "session_token"]) ??
    (await webIdentityCredentials(host)) ??
    (await findAwsCredentials(host));
  if (credentials === undefined) throw new CaError("no AWS credentials for the login to Vault");

  const region = host.environment("AWS_REGION") || host.environment("AWS_DEFAULT_REGION") || "us-east-1";
  const serverId = text("header_value");
  const request = {
    service: "sts",
    region,
    // Vault sends the request to the global endpoint by default, which takes only signatures for us-east-1.
    url: stsUrl(region === "us-east-1" ? "" : region),
    headers: { ...awsFormHeaders, ...(serverId === "" ? {} : { "X-Vault-AWS-IAM-Server-ID": serverId }) },
    body: callerIdentityBody,
  };

  const proof = identityProof(await signAwsRequest(request, credentials, host.wallMs()));
  return text("role") === "" ? proof : { ...proof, role: text("role") };
}

const azureMetadataUrl = "http://169.254.169.254/metadata";

/** Gets a token of the managed identity, and the names of the virtual machine, from the instance metadata service. */
export async function azureLogin(
  { text, needed }: { readonly text: Param; readonly needed: Param },
  context: LoginContext,
): Promise<JsonObject> {
  const role = needed("role");
  const resource = needed("resource");
  const read = async (path: string, fields: Readonly<Record<string, string>>): Promise<unknown> => {
    const given = Object.entries(fields).filter(([, value]) => value !== "");
    const query = new URLSearchParams([["api-version", "2018-02-01"], ...given]).toString();
    return tryParseJson(
      await readMetadata(`${azureMetadataUrl}/${path}?${query}`, { Metadata: "true" }, context),
    );
  };
  const instance = await read("instance", {});
  const identity = { resource, client_id: text("client_id"), object_id: text("object_id") };
  return {
    role,
    jwt: textAt(await read("identity/oauth2/token", identity), "access_token"),
    vm_name: textAt(instance, "compute", "name"),
    vmss_name: textAt(instance, "compute", "vmScaleSetName"),
    resource_group_name: textAt(instance, "compute", "resourceGroupName"),
    subscription_id: textAt(instance, "compute", "subscriptionId"),
  };
}

/** Gets an instance identity token from the metadata server of Compute Engine. */
export async function gceLogin(role: string, context: LoginContext): Promise<JsonObject> {
  const server = context.deps.host.environment("GCE_METADATA_HOST") || "metadata.google.internal";
  const query = new URLSearchParams({ audience: `${context.address}/vault/${role}`, format: "full" });
  const url = `http://${server}/computeMetadata/v1/instance/service-accounts/default/identity?${query.toString()}`;
  return { role, jwt: await readMetadata(url, { "Metadata-Flavor": "Google" }, context) };
}

const metadataTimeoutMs = 5_000;
/** Azure answers 404 and 410 during an update of the service. `VaultToken` repeats a renewal that these do not save. */
const metadataRetries: RetryPolicy = {
  retriesMax: 3,
  firstMs: 1_000,
  maxMs: 5_000,
  isTransient: ({ status }) => [404, 410, 429].includes(status) || status >= 500,
};

async function readMetadata(
  url: string,
  headers: Readonly<Record<string, string>>,
  { deps: { host, clock, rng }, stopped }: LoginContext,
): Promise<string> {
  const call = { method: "GET", url, headers, body: "", bypassProxy: true, timeoutMs: metadataTimeoutMs };
  const { status, body } = await withRetries(() => host.http(call), metadataRetries, {
    clock,
    rng,
    signal: stopped,
  });
  if (status !== 200) {
    throw new CaError(`the metadata service returned status ${status} for ${new URL(url).pathname}`);
  }
  return body;
}

/**
 * Subject tokens for workload identity federation: from a file, a URL, an executable or AWS.
 *
 * Sources: AIP-4117, "External Account Credentials"; the package golang.org/x/oauth2/google.
 */
import { environmentCredentials } from "../../../aws/credentials.ts";
import { parseRoleCredentials } from "../../../aws/metadata.ts";
import { signAwsRequest } from "../../../aws/signature.ts";
import { at, textAt, tryParseJson } from "../../../lib/text/json-path.ts";
import { once } from "../../../lib/once.ts";
import { requestText, DiscoveryError, metadataHost, readOptionalFile, type CloudHost } from "../host.ts";

/** Obtains the token that `credential_source` of an external account describes. Rejects with a `ProconsulError`. */
export async function subjectToken(path: string, account: unknown, host: CloudHost): Promise<string> {
  const source = at(account, "credential_source");
  const [environment, file, url] = [
    textAt(source, "environment_id"),
    textAt(source, "file"),
    textAt(source, "url"),
  ];

  if (environment === "aws1") return awsToken(account, host);
  if (environment !== "") {
    throw new DiscoveryError(`${path}: the environment_id ${JSON.stringify(environment)} is not supported`);
  }
  if (at(source, "executable") !== undefined) return executableToken(account, host);
  if (file === "" && url === "") {
    throw new DiscoveryError(
      `${path}: credential_source needs a file, a url, an executable or an environment_id`,
    );
  }

  const headers = Object.fromEntries(
    Object.entries(at(source, "headers") ?? {}).map(([name, value]) => [name, String(value)]),
  );
  // Azure's metadata service is the usual URL.
  const isNear = url.startsWith("http://169.254.");
  const text = await (file === ""
    ? requestText(host, { method: "GET", url, headers, body: "", bypassProxy: isNear })
    : host.readFile(file));

  const field = textAt(source, "format", "subject_token_field_name");
  const token = textAt(source, "format", "type") === "json" ? textAt(tryParseJson(text), field) : text.trim();
  if (token === "") throw new DiscoveryError(`${path}: credential_source returned no token`);
  return token;
}

const allowExecutables = "GOOGLE_EXTERNAL_ACCOUNT_ALLOW_EXECUTABLES";
const executableTimeoutMs = 30_000;

async function executableToken(account: unknown, host: CloudHost): Promise<string> {
  const executable = at(account, "credential_source", "executable");
  const outputFile = textAt(executable, "output_file");
  const tokenOf = (response: unknown): string => {
    const isExpired = Number(at(response, "expiration_time") ?? Infinity) * 1_000 < host.wallMs();
    if (at(response, "version") !== 1 || at(response, "success") !== true || isExpired) return "";
    return textAt(response, textAt(response, "token_type").endsWith(":saml2") ? "saml_response" : "id_token");
  };

  const cached =
    outputFile === "" ? "" : tokenOf(tryParseJson((await readOptionalFile(host, outputFile)) ?? ""));
  if (cached !== "") return cached;

  if (host.environment(allowExecutables) !== "1") {
    throw new DiscoveryError(`set ${allowExecutables}=1 to run the executable of credential_source`);
  }

  const argv = textAt(executable, "command").trim().split(/\s+/u);
  const [, email] =
    /([^/]+):generateAccessToken$/u.exec(textAt(account, "service_account_impersonation_url")) ?? [];
  const env = {
    GOOGLE_EXTERNAL_ACCOUNT_AUDIENCE: textAt(account, "audience"),
    GOOGLE_EXTERNAL_ACCOUNT_TOKEN_TYPE: textAt(account, "subject_token_type"),
    GOOGLE_EXTERNAL_ACCOUNT_INTERACTIVE: "0",
    ...(email === undefined ? {} : { GOOGLE_EXTERNAL_ACCOUNT_IMPERSONATED_EMAIL: email }),
    ...(outputFile === "" ? {} : { GOOGLE_EXTERNAL_ACCOUNT_OUTPUT_FILE: outputFile }),
  };

  const timeoutMs = Number(at(executable, "timeout_millis")) || executableTimeoutMs;
  const response = tryParseJson(await host.run({ argv, env, timeoutMs }));
  const token = tokenOf(response);
  if (token !== "") return token;
  throw new DiscoveryError(
    `${argv[0]}: ${textAt(response, "message") || "printed no valid, unexpired token"}`,
  );
}

/** Serializes a signed `sts:GetCallerIdentity` request. The account's file names the metadata service to use. */
async function awsToken(account: unknown, host: CloudHost): Promise<string> {
  const url = (name: string): string => textAt(account, "credential_source", name);
  const near = metadataHost(host);
  const session = once(async (): Promise<Readonly<Record<string, string>>> => {
    if (url("imdsv2_session_token_url") === "") return {};
    const headers = { "X-aws-ec2-metadata-token-ttl-seconds": "300" };
    const call = { method: "PUT", url: url("imdsv2_session_token_url"), headers, body: "" };
    return { "X-aws-ec2-metadata-token": await requestText(near, call) };
  });
  const read = async (from: string): Promise<string> =>
    (await requestText(near, { method: "GET", url: from, headers: await session(), body: "" })).trim();

  // `region_url` gives the availability zone, such as us-east-2b.
  const region =
    host.environment("AWS_REGION") ||
    host.environment("AWS_DEFAULT_REGION") ||
    (await read(url("region_url"))).slice(0, -1);
  const credentials =
    environmentCredentials(host) ??
    parseRoleCredentials(await read(`${url("url")}/${await read(url("url"))}`));
  if (credentials === undefined) {
    throw new DiscoveryError("AWS returned no credentials for the instance role");
  }

  const request = {
    service: "sts",
    region,
    url: url("regional_cred_verification_url").replace("{region}", region),
    headers: { "x-goog-cloud-target-resource": textAt(account, "audience") },
    body: "",
  };
  const signed = await signAwsRequest(request, credentials, host.wallMs());

  const { authorization = "", ...others } = signed.headers;
  const headers = Object.entries({ Authorization: authorization, host: new URL(signed.url).host, ...others });
  return encodeURIComponent(
    JSON.stringify({
      url: request.url,
      method: "POST",
      headers: headers.map(([key, value]) => ({ key, value })),
    }),
  );
}

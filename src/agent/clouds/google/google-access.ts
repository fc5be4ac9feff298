/**
 * Access tokens for Google's APIs, by Application Default Credentials. A credentials file describes one OAuth grant,
 * and then any number of impersonations, each of which trades the previous token for another.
 *
 * Sources: Google's "How Application Default Credentials works", AIP-4112, AIP-4113, AIP-4117, RFC 7523, RFC 8693.
 */
import { quoteGo } from "../../../lib/go/quote.ts";
import { at, listAt, textAt, tryParseJson } from "../../../lib/text/json-path.ts";
import {
  basicAuthHeader,
  DiscoveryError,
  metadataHost,
  readOptionalFile,
  requestJson,
  requestText,
  withCallOptions,
  type CloudHost,
} from "../host.ts";
import { parseAccessToken, requestToken, signedToken } from "../oauth.ts";
import { subjectToken } from "./google-subject-token.ts";

const computeScope = "https://www.googleapis.com/auth/compute.readonly";
const impersonationScope = "https://www.googleapis.com/auth/cloud-platform";
const impersonationUrl = "service_account_impersonation_url";
const lifetimeSeconds = 3_600;

/** One request for a token. */
interface Step {
  readonly host: CloudHost;
  readonly path: string;
  readonly credentials: unknown;
  readonly scope: string;
}

/** Returns a new access token. `named` is the path of a credentials file, or "". Rejects with a `ProconsulError`. */
export async function googleToken(named: string, host: CloudHost, scope = computeScope): Promise<string> {
  const chosen = named || host.environment("GOOGLE_APPLICATION_CREDENTIALS");
  const path = chosen || `${gcloudFolder(host)}/application_default_credentials.json`;
  const text = await (chosen ? host.readFile(path) : readOptionalFile(host, path));
  if (text === undefined) {
    const reply = await readGoogleMetadata(host, "instance/service-accounts/default/token");
    return parseAccessToken(tryParseJson(reply));
  }

  // The outermost credentials make the last request, which alone has the caller's scope.
  const trades: Step[] = [];
  let step: Step = { host, path, credentials: tryParseJson(text), scope };
  while (textAt(step.credentials, "type") === "impersonated_service_account") {
    const source = at(step.credentials, "source_credentials");
    if (source === undefined || textAt(step.credentials, impersonationUrl) === "") {
      throw new DiscoveryError(`${path}: source_credentials or ${impersonationUrl} is missing`);
    }
    trades.unshift(step);
    step = { ...step, credentials: source, scope: impersonationScope };
  }
  if (textAt(step.credentials, "type") === "external_account" && textAt(step.credentials, impersonationUrl)) {
    trades.unshift(step);
    step = { ...step, scope: impersonationScope };
  }

  let token = await requestGrant(step);
  for (const trade of trades) token = await impersonate(trade, token);
  return token;
}

function gcloudFolder(host: CloudHost): string {
  const parent = host.environment("APPDATA") || `${host.environment("HOME") ?? ""}/.config`;
  return host.environment("CLOUDSDK_CONFIG") || `${parent}/gcloud`;
}

async function requestGrant({ host, path, credentials, scope }: Step): Promise<string> {
  const field = (name: string): string => textAt(credentials, name);
  const [client_id, client_secret] = [field("client_id"), field("client_secret")];
  const headers = client_id && client_secret ? basicAuthHeader(client_id, client_secret) : {};
  const asClient = withCallOptions(host, { headers });
  const oauthUrl = field("token_uri") || "https://oauth2.googleapis.com/token";
  const refresh_token = field("refresh_token");

  switch (field("type")) {
    case "authorized_user":
      return requestToken(host, oauthUrl, {
        grant_type: "refresh_token",
        client_id,
        client_secret,
        refresh_token,
      });
    case "external_account_authorized_user":
      return requestToken(asClient, field("token_url"), { grant_type: "refresh_token", refresh_token });
    case "external_account": {
      const userProject = field("workforce_pool_user_project");
      return requestToken(asClient, field("token_url") || "https://sts.googleapis.com/v1/token", {
        grant_type: "urn:ietf:params:oauth:grant-type:token-exchange",
        audience: field("audience"),
        scope,
        requested_token_type: "urn:ietf:params:oauth:token-type:access_token",
        subject_token: await subjectToken(path, credentials, host),
        subject_token_type: field("subject_token_type"),
        ...(userProject && !client_id ? { options: JSON.stringify({ userProject }) } : {}),
      });
    }
    case "service_account": {
      const iat = Math.floor(host.wallMs() / 1_000);
      const claims = { iss: field("client_email"), scope, aud: oauthUrl, iat, exp: iat + lifetimeSeconds };
      return requestToken(host, oauthUrl, {
        grant_type: "urn:ietf:params:oauth:grant-type:jwt-bearer",
        assertion: await signedToken(field("private_key"), { kid: field("private_key_id") }, claims),
      });
    }
    default:
      throw new DiscoveryError(
        `${path}: credentials of the type ${quoteGo(field("type"))} are not supported`,
      );
  }
}

async function impersonate({ host, credentials, scope }: Step, token: string): Promise<string> {
  const seconds = Number(at(credentials, "service_account_impersonation", "token_lifetime_seconds"));
  const delegates = listAt(credentials, "delegates");
  const reply = await requestJson(host, {
    method: "POST",
    url: textAt(credentials, impersonationUrl),
    headers: { Authorization: `Bearer ${token}`, "Content-Type": "application/json" },
    body: JSON.stringify({
      scope: [scope],
      lifetime: `${seconds || lifetimeSeconds}s`,
      delegates: delegates.length > 0 ? delegates : undefined,
    }),
  });
  return parseAccessToken(reply, "accessToken");
}

/** Reads a path of the metadata server. Rejects with a `ProconsulError`. */
export function readGoogleMetadata(host: CloudHost, path: string): Promise<string> {
  const name = host.environment("GCE_METADATA_HOST") || "metadata.google.internal";
  const url = `http://${name}/computeMetadata/v1/${path}`;
  return requestText(metadataHost(host), {
    method: "GET",
    url,
    headers: { "Metadata-Flavor": "Google" },
    body: "",
  });
}

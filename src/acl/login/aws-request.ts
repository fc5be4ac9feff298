/**
 * Validates the bearer token of an `aws-iam` login: a signed AWS request that the client has not sent.
 *
 * The server sends it, and AWS identifies the signer. To prevent request forgery, it must only ask for that identity,
 * and go only to AWS or the configured endpoint. The signature covers the original host, so the `Host` header is kept
 * in either case.
 *
 * Source: Consul's consul-awsauth library; AWS, "Signature Version 4".
 */
import { partitionOf } from "../../aws/partitions.ts";
import { fromBase64 } from "../../lib/bytes/base64.ts";
import { DecodeError, withErrorPrefix } from "../../lib/errors.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import type { JsonObject, JsonValue } from "../../wire/schema/codec.ts";
import { parseJsonText } from "../../wire/schema/parse-json.ts";
import type { AwsSettings } from "./aws-settings.ts";
import { LoginError } from "./method-error.ts";

/** A validated request, to be sent unchanged. */
export interface SignedRequest {
  readonly url: string;
  /** `Host` and the signed headers. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

export interface SignedLogin {
  /** The GetCallerIdentity request. */
  readonly whoami: SignedRequest;
  /** The GetRole or GetUser request, if `EnableIAMEntityDetails` is set. */
  readonly details: (SignedRequest & { readonly action: "GetRole" | "GetUser" }) | undefined;
}

type Headers = ReadonlyMap<string, readonly string[]>;

const serverIdHeader = "X-Consul-IAM-ServerID";
const entityHeader = (part: string): string => `X-Consul-IAM-GetEntity-${part}`;

/** Parses and validates the bearer token. Throws `LoginError`, whose message never contains credentials. */
export function readSignedLogin(shown: string, settings: AwsSettings): SignedLogin {
  const login = objectOf(shown);
  const part = (name: string): string => {
    const text = login[name];
    if (typeof text !== "string") throw new LoginError(`invalid token: it has no ${name}`);
    return textOfBase64(text);
  };
  const headers = headersOf(part("iam_request_headers"));
  const url = addressOf(part("iam_request_url"));
  if (login["iam_http_request_method"] !== "POST") {
    throw new LoginError("iam_http_request_method must be POST");
  }
  const target = targetOf(url, "STS", settings.STSEndpoint);
  const body = part("iam_request_body");
  const parameters = fieldsOf(body, "iam_request_body error");
  if (parameters.get("Action") !== "GetCallerIdentity" || !onlyHas(parameters, ["Action", "Version"])) {
    throw new LoginError("iam_request_body error: the only action must be GetCallerIdentity");
  }
  checkAmazonHeaders(headers, settings.AllowedSTSHeaderValues);
  const details = settings.EnableIAMEntityDetails ? detailsRequest(headers, settings) : undefined;
  checkServerId(headers, settings.ServerIDHeaderValue);
  return { whoami: { url: target, headers: sentHeaders(headers, url), body }, details };
}

/** Extracts the entity details request from the headers of the outer request. */
function detailsRequest(outer: Headers, settings: AwsSettings): SignedLogin["details"] {
  const only = (name: string): string => {
    const values = outer.get(name.toLowerCase()) ?? [];
    if (values.length === 0) throw new LoginError(`missing header ${quoteGo(name)}`);
    if (values.length > 1) {
      throw new LoginError(`invalid value for header ${quoteGo(name)} (expected 1 item)`);
    }
    return values[0] ?? "";
  };

  if (only(entityHeader("Method")) !== "POST") {
    throw new LoginError("the entity details request must be a POST");
  }
  const url = addressOf(only(entityHeader("URL")));
  const headers = headersOf(only(entityHeader("Headers")));
  const body = only(entityHeader("Body"));
  const target = targetOf(url, "IAM", settings.IAMEndpoint);

  const subject = `iam_request_headers[${entityHeader("Body")}] error`;
  const parameters = fieldsOf(body, subject);
  const isUser =
    parameters.get("Action") === "GetUser" && onlyHas(parameters, ["Action", "Version", "UserName"]);
  const isRole =
    parameters.get("Action") === "GetRole" && onlyHas(parameters, ["Action", "Version", "RoleName"]);
  if (!(isUser && parameters.has("UserName")) && !(isRole && parameters.has("RoleName"))) {
    throw new LoginError(`${subject}: the request must be for exactly one user or role`);
  }

  checkServerId(headers, settings.ServerIDHeaderValue);
  return { url: target, headers: sentHeaders(headers, url), body, action: isUser ? "GetUser" : "GetRole" };
}

/** Matches only `SERVICE[.REGION].SUFFIX`: other names below a partition's suffix may belong to anybody. */
function isAwsHost(host: string, service: "STS" | "IAM"): boolean {
  const [, name, region = "", suffix] =
    /^(sts|iam)(?:-fips)?(?:\.((?:[a-z]{2}|eusc)(?:-[a-z]+)+(?:-\d+)?))?\.(.+)$/u.exec(host) ?? [];
  return name === service.toLowerCase() && suffix === partitionOf(region).dnsSuffix;
}

/** Returns the destination URL: the configured endpoint, or else AWS. */
function targetOf(url: URL, service: "STS" | "IAM", configured: string): string {
  if (configured !== "") return `${configured.replace(/\/$/u, "")}${url.pathname}`;
  // `host` includes the port, so non-default ports are rejected too.
  if (url.protocol !== "https:" || !isAwsHost(url.host, service)) {
    throw new LoginError(`invalid ${service} hostname: ${quoteGo(url.host)}`);
  }
  return `https://${url.host}${url.pathname}`;
}

function addressOf(text: string): URL {
  if (!/^https?:\/\/[^/]/u.test(text) || !URL.canParse(text)) {
    throw new LoginError(`url is invalid: ${quoteGo(text)}`);
  }
  const url = new URL(text);
  // Parameters must be in the body, where they are validated.
  if (url.search !== "") throw new LoginError("the url of a signed request must not have a query");
  return url;
}

/** Parses a form body. Rejects duplicate fields. */
function fieldsOf(body: string, subject: string): ReadonlyMap<string, string> {
  const given = [...new URLSearchParams(body)];
  const fields = new Map(given);
  if (fields.size < given.length) throw new LoginError(`${subject}: a field is given twice`);
  if ((fields.get("Action") ?? "") === "") throw new LoginError(`${subject}: missing field "Action"`);
  return fields;
}

function onlyHas(fields: ReadonlyMap<string, string>, names: readonly string[]): boolean {
  return [...fields.keys()].every((name) => names.includes(name));
}

const amazonHeaders = [
  "x-amz-algorithm",
  "x-amz-content-sha256",
  "x-amz-credential",
  "x-amz-date",
  "x-amz-security-token",
  "x-amz-signature",
  "x-amz-signedheaders",
];

/** Rejects unknown `x-amz-` headers, which could make AWS report another identity. */
function checkAmazonHeaders(headers: Headers, allowed: readonly string[]): void {
  const known = [...amazonHeaders, ...allowed.map((name) => name.toLowerCase())];
  const odd = [...headers.keys()].find((name) => name.startsWith("x-amz-") && !known.includes(name));
  if (odd !== undefined) throw new LoginError(`invalid request header: ${odd}`);
}

/** Verifies the signed server ID header, which prevents replay against another cluster. */
function checkServerId(headers: Headers, wanted: string): void {
  if (wanted === "") return;
  const given = headers.get(serverIdHeader.toLowerCase())?.join(",") ?? "";
  if (given === "") throw new LoginError(`missing header ${quoteGo(serverIdHeader)}`);
  if (given !== wanted) throw new LoginError(`expected ${quoteGo(wanted)} but got ${quoteGo(given)}`);
  const authorization = headers.get("authorization");
  if (authorization === undefined) throw new LoginError("missing Authorization header");
  const [, signed = ""] = /SignedHeaders=([^,]+)/u.exec(authorization.join(",")) ?? [];
  if (!signed.trim().split(";").includes(serverIdHeader.toLowerCase())) {
    throw new LoginError("header wasn't signed");
  }
}

/** Transport headers, which the server sets itself. */
const ownHeaders = [
  "host",
  "content-length",
  "transfer-encoding",
  "trailer",
  "connection",
  "upgrade",
  "expect",
  "te",
];

function sentHeaders(headers: Headers, url: URL): Readonly<Record<string, string>> {
  const sent = [...headers].filter(([name]) => !ownHeaders.includes(name));
  return { host: url.host, ...Object.fromEntries(sent.map(([name, values]) => [name, values.join(",")])) };
}

/** Parses headers, keyed by lowercase name. */
function headersOf(text: string): Headers {
  const headers = new Map<string, readonly string[]>();
  for (const [name, values] of Object.entries(objectOf(text))) {
    const list = Array.isArray(values) ? (values as readonly JsonValue[]) : [];
    const texts = list.filter((one) => typeof one === "string");
    if (
      texts.length === 0 ||
      texts.length < list.length ||
      /[^\t\u0020-\u007e]/u.test(name + texts.join(""))
    ) {
      throw new LoginError("invalid token: a header is not a list of strings");
    }
    const key = name.toLowerCase();
    headers.set(key, [...(headers.get(key) ?? []), ...texts]);
  }
  return headers;
}

function textOfBase64(text: string): string {
  return withErrorPrefix("invalid token", { from: DecodeError, to: LoginError }, () =>
    new TextDecoder().decode(fromBase64(text)),
  );
}

function objectOf(text: string): JsonObject {
  let value: JsonValue = null;
  try {
    value = parseJsonText(text);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new LoginError("invalid token: it is not JSON", { cause: error });
  }
  if (typeof value === "object" && value !== null && !Array.isArray(value)) return value as JsonObject;
  throw new LoginError("invalid token: it is not a JSON object");
}

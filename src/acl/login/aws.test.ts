/** Tests validation and routing of signed AWS requests, and parsing of the responses. */
import { expect, test } from "bun:test";
import { AwsIdentities } from "./aws-identities.ts";
import { readCaller, readDetails } from "./aws-reply.ts";
import { readSignedLogin } from "./aws-request.ts";
import { awsSettings } from "./aws-settings.ts";
import { LoginError } from "./method-error.ts";
import {
  callerXml,
  detailsHeaders,
  roleXml,
  awsBearerToken,
  signature,
  type BearerTokenParts,
} from "./testing/kit.ts";

const principals = { BoundIAMPrincipalARNs: ["arn:aws:iam::123456789012:role/web"] };
const plain = awsSettings(principals);
const detailed = awsSettings({
  ...principals,
  EnableIAMEntityDetails: true,
  IAMEntityTags: ["team", "none"],
});

test.each([
  ["https://sts.amazonaws.com", "https://sts.amazonaws.com/"],
  ["https://sts.us-gov-west-1.amazonaws.com/", "https://sts.us-gov-west-1.amazonaws.com/"],
  ["https://sts.cn-north-1.amazonaws.com.cn/", "https://sts.cn-north-1.amazonaws.com.cn/"],
  ["https://sts-fips.us-east-1.amazonaws.com/", "https://sts-fips.us-east-1.amazonaws.com/"],
])("a request for %s is sent there", (url, sent) => {
  expect(readSignedLogin(awsBearerToken({ url }), plain).whoami.url).toBe(sent);
});

test("the configured endpoint is used, with the signed Host header", () => {
  const local = awsSettings({ ...principals, STSEndpoint: "http://127.0.0.1:1/" });
  const { whoami, details } = readSignedLogin(awsBearerToken(), local);
  expect(whoami).toEqual({
    url: "http://127.0.0.1:1/",
    headers: {
      host: "sts.us-east-1.amazonaws.com",
      authorization: signature["Authorization"]?.[0] ?? "",
      "x-amz-date": "20261222T000000Z",
    },
    body: "Action=GetCallerIdentity&Version=2011-06-15",
  });
  expect(details).toBeUndefined();
});

const host = (name: string): string => `invalid STS hostname: "${name}"`;
const alone = "iam_request_body error: the only action must be GetCallerIdentity";

test.each<[string, BearerTokenParts, string]>([
  ["somebody else's host", { url: "https://sts.example.com/" }, host("sts.example.com")],
  ["a bucket", { url: "https://sts.s3.amazonaws.com/" }, host("sts.s3.amazonaws.com")],
  ["a bucket of a region", { url: "https://sts.x.s3.amazonaws.com/" }, host("sts.x.s3.amazonaws.com")],
  [
    "another partition's suffix",
    { url: "https://sts.us-east-1.amazonaws.eu/" },
    host("sts.us-east-1.amazonaws.eu"),
  ],
  ["a line without TLS", { url: "http://sts.amazonaws.com/" }, host("sts.amazonaws.com")],
  ["a port", { url: "https://sts.amazonaws.com:8443/" }, host("sts.amazonaws.com:8443")],
  ["no address", { url: "x" }, 'url is invalid: "x"'],
  [
    "a question in the address",
    { url: "https://sts.amazonaws.com/?Action=AssumeRole" },
    "the url of a signed request must not have a query",
  ],
  ["another method", { method: "GET" }, "iam_http_request_method must be POST"],
  ["another question", { body: "Action=AssumeRole" }, alone],
  ["more than the question", { body: "Action=GetCallerIdentity&X=1" }, alone],
  [
    "two questions",
    { body: "Action=GetCallerIdentity&Action=AssumeRole" },
    "iam_request_body error: a field is given twice",
  ],
  ["no question", { body: "" }, 'iam_request_body error: missing field "Action"'],
  [
    "a header for another account",
    { headers: { "X-Amz-Target": ["x"] } },
    "invalid request header: x-amz-target",
  ],
  [
    "a header of two lines",
    { headers: { A: ["b\r\nc: d"] } },
    "invalid token: a header is not a list of strings",
  ],
])("a request with %s is not sent", (_name, parts, text) => {
  expect(() => readSignedLogin(awsBearerToken(parts), plain)).toThrow(new LoginError(text));
});

test.each([
  ["", "it is not JSON"],
  ["[]", "it is not a JSON object"],
  ["{}", "it has no iam_request_headers"],
  ['{"iam_request_headers":"!"}', "illegal base64 data at input byte 0"],
])("%j is rejected as a bearer token", (shown, text) => {
  expect(() => readSignedLogin(shown, plain)).toThrow(new LoginError(`invalid token: ${text}`));
});

test("a configured server ID header must be present and signed", () => {
  const ours = awsSettings({ ...principals, ServerIDHeaderValue: "dc1" });
  const withId = (value: string, headers = signature): string =>
    awsBearerToken({ headers: { ...headers, "X-Consul-IAM-ServerID": [value] } });
  expect(() => readSignedLogin(withId("dc1"), ours)).not.toThrow();
  expect(() => readSignedLogin(awsBearerToken(), ours)).toThrow('missing header "X-Consul-IAM-ServerID"');
  expect(() => readSignedLogin(withId("dc2"), ours)).toThrow('expected "dc1" but got "dc2"');
  const unsigned = { Authorization: ["AWS4-HMAC-SHA256 SignedHeaders=host;x-amz-date, Signature=0"] };
  expect(() => readSignedLogin(withId("dc1", unsigned), ours)).toThrow("header wasn't signed");
});

test("the details request must ask IAM for one user or role", () => {
  const shown = (parts?: BearerTokenParts): string =>
    awsBearerToken({ headers: { ...signature, ...detailsHeaders(parts) } });
  expect(readSignedLogin(shown(), detailed).details).toMatchObject({
    url: "https://iam.amazonaws.com/",
    action: "GetRole",
  });
  expect(() => readSignedLogin(awsBearerToken(), detailed)).toThrow(
    'missing header "X-Consul-IAM-GetEntity-Method"',
  );
  for (const parts of [
    { url: "https://sts.amazonaws.com/" },
    { method: "GET" },
    { body: "Action=DeleteRole&RoleName=web" },
    { body: "Action=GetRole&UserName=web" },
  ]) {
    expect(() => readSignedLogin(shown(parts), detailed)).toThrow(LoginError);
  }
});

test("responses identify the caller, and an assumed role maps to the role", () => {
  const caller = readCaller(callerXml);
  expect(caller).toEqual({
    arn: "arn:aws:iam::123456789012:role/web",
    name: "web",
    id: "AROAWEB",
    account: "123456789012",
  });
  const details = readDetails(roleXml, "GetRole");
  expect(details).toEqual({
    arn: "arn:aws:iam::123456789012:role/teams/web",
    id: "AROAWEB",
    path: "/teams/",
    tags: { team: "R&D", other: "x" },
  });
  const identity = new AwsIdentities(detailed).of(caller, details);
  expect(identity.variables).toEqual({
    entity_name: "web",
    entity_id: "AROAWEB",
    account_id: "123456789012",
    entity_path: "/teams/",
    "entity_tags.team": "R&D",
    "entity_tags.none": "",
  });
  expect(identity.matches('entity_tags.team == "R&D" and entity_path == "/teams/"')).toBe(true);
});

test.each([
  ["", "error parsing STS response"],
  ["<a>", "error parsing STS response"],
  [roleXml, "error parsing STS response"],
  ["<GetCallerIdentityResponse/>", "received 0 identities in STS response but expected 1"],
  [
    callerXml.replace(/<GetCallerIdentityResult>[^]*<\/GetCallerIdentityResult>/u, "$&$&"),
    "received 2 identities in STS response but expected 1",
  ],
  [
    callerXml.replace(":assumed-role/web/session", ":instance-profile/web"),
    'unrecognized arn: "arn:aws:sts::123456789012:instance-profile/web" is neither a user nor a role',
  ],
  [
    '<!DOCTYPE a [<!ENTITY b "c">]><GetCallerIdentityResponse>&b;</GetCallerIdentityResponse>',
    "error parsing STS response",
  ],
])("%j is rejected as a response", (xml, text) => {
  expect(() => readCaller(xml)).toThrow(new LoginError(text));
});

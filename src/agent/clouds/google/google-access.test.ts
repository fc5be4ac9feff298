import { expect, test } from "bun:test";
import { rejection } from "../../../lib/testing/rejection.ts";
import { googleToken } from "./google-access.ts";
import { fakeCloudHost, type CloudWorld, type FakeCloudHost } from "../testing/kit.ts";

const audience = "//iam.googleapis.com/projects/1/locations/global/workloadIdentityPools/p/providers/x";
const external = {
  type: "external_account",
  audience,
  subject_token_type: "urn:ietf:params:oauth:token-type:jwt",
  token_url: "https://sts.test/v1/token",
};
const impersonation = "https://iam.test/v1/projects/-/serviceAccounts/join@p1:generateAccessToken";
const computeScope = "https://www.googleapis.com/auth/compute.readonly";
const near = "http://127.0.0.1:1";

function hostWith(file: object, world: CloudWorld = {}): FakeCloudHost {
  return fakeCloudHost({
    ...world,
    files: { "/f": JSON.stringify(file), "/jwt": "subject\n", ...world.files },
    answers: {
      "POST https://sts.test/v1/token": { access_token: "federated" },
      "POST https://oauth2.googleapis.com/token": { access_token: "of-user" },
      [`POST ${impersonation}`]: { accessToken: "impersonated" },
      ...world.answers,
    },
  });
}

function exchangeOf({ calls }: FakeCloudHost): Readonly<Record<string, string>> {
  return Object.fromEntries(new URLSearchParams(calls.find(({ url }) => url === external.token_url)?.body));
}

const printed = (more: object): string =>
  JSON.stringify({
    version: 1,
    success: true,
    token_type: external.subject_token_type,
    id_token: "subject",
    ...more,
  });

test.each<{ readonly source: object; readonly world?: CloudWorld }>([
  { source: { file: "/jwt" } },
  {
    source: {
      url: `${near}/t`,
      headers: { Metadata: "True" },
      format: { type: "json", subject_token_field_name: "t" },
    },
    world: {
      answers: {
        [`GET ${near}/t`]: ({ headers }) => (headers["Metadata"] === "True" ? { t: "subject" } : {}),
      },
    },
  },
  {
    source: { executable: { command: "/get -a", output_file: "/out" } },
    world: {
      env: { GOOGLE_EXTERNAL_ACCOUNT_ALLOW_EXECUTABLES: "1" },
      files: { "/out": printed({ id_token: "expired", expiration_time: 1 }) },
      programs: { "/get -a": printed({}) },
    },
  },
  {
    source: { executable: { command: "/unused", output_file: "/out" } },
    world: { files: { "/out": printed({ expiration_time: 4_102_444_800 }) } },
  },
])("an external account exchanges the token of source %#", async ({ source, world }) => {
  const host = hostWith({ ...external, credential_source: source }, world);
  expect(await googleToken("/f", host)).toBe("federated");
  expect(exchangeOf(host)).toEqual({
    grant_type: "urn:ietf:params:oauth:grant-type:token-exchange",
    audience,
    scope: computeScope,
    requested_token_type: "urn:ietf:params:oauth:token-type:access_token",
    subject_token_type: external.subject_token_type,
    subject_token: "subject",
  });
});

test("an executable runs only with the user's consent", async () => {
  const host = hostWith({ ...external, credential_source: { executable: { command: "/get" } } });
  expect(await rejection(googleToken("/f", host))).toThrow("set GOOGLE_EXTERNAL_ACCOUNT_ALLOW_EXECUTABLES=1");
  expect(host.runs).toEqual([]);
});

test("an external account on EC2 sends a signed request, then impersonates", async () => {
  const credential_source = {
    environment_id: "aws1",
    imdsv2_session_token_url: `${near}/session`,
    region_url: `${near}/zone`,
    url: `${near}/roles`,
    regional_cred_verification_url: "https://sts.{region}.test?Action=GetCallerIdentity&Version=2011-06-15",
  };
  const responses = {
    [`PUT ${near}/session`]: "session",
    [`GET ${near}/zone`]: "us-east-2b",
    [`GET ${near}/roles`]: "web",
    [`GET ${near}/roles/web`]: { AccessKeyId: "A", SecretAccessKey: "S", Token: "T" },
  };
  const host = hostWith(
    { ...external, credential_source, service_account_impersonation_url: impersonation },
    { answers: responses },
  );
  expect(await googleToken("/f", host)).toBe("impersonated");
  expect(host.calls[1]?.headers).toEqual({ "X-aws-ec2-metadata-token": "session" });
  const { scope, subject_token = "" } = exchangeOf(host);
  expect(scope).toBe("https://www.googleapis.com/auth/cloud-platform");
  expect(JSON.parse(decodeURIComponent(subject_token))).toEqual({
    method: "POST",
    url: "https://sts.us-east-2.test?Action=GetCallerIdentity&Version=2011-06-15",
    headers: [
      { key: "Authorization", value: expect.stringContaining("Credential=A/20260102/us-east-2/sts/") },
      { key: "host", value: "sts.us-east-2.test" },
      { key: "x-amz-date", value: "20260102T030405Z" },
      { key: "x-amz-security-token", value: "T" },
      { key: "x-goog-cloud-target-resource", value: audience },
    ],
  });
  expect(host.calls.at(-1)?.headers["Authorization"]).toBe("Bearer federated");
});

test("a user impersonates a service account through delegates", async () => {
  const host = hostWith({
    type: "impersonated_service_account",
    service_account_impersonation_url: impersonation,
    delegates: ["projects/-/serviceAccounts/between@p1"],
    source_credentials: { type: "authorized_user", refresh_token: "r" },
  });
  expect(await googleToken("/f", host)).toBe("impersonated");
  expect(host.calls[1]?.headers["Authorization"]).toBe("Bearer of-user");
  expect(JSON.parse(host.calls[1]?.body ?? "")).toEqual({
    scope: [computeScope],
    lifetime: "3600s",
    delegates: ["projects/-/serviceAccounts/between@p1"],
  });
});

test("a workforce user refreshes at the STS, as an OAuth client", async () => {
  const user = {
    type: "external_account_authorized_user",
    refresh_token: "r",
    client_id: "i",
    client_secret: "s",
  };
  const host = hostWith({ ...external, ...user });
  expect(await googleToken("/f", host)).toBe("federated");
  expect(host.calls[0]).toMatchObject({
    headers: { Authorization: `Basic ${btoa("i:s")}` },
    body: "grant_type=refresh_token&refresh_token=r",
  });
});

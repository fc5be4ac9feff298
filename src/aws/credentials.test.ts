import { expect, test } from "bun:test";
import { FileError } from "../lib/errors/file-error.ts";
import type { HttpReply } from "../lib/http-retry.ts";
import { rejection } from "../lib/testing/rejection.ts";
import type { VendorCall, VendorHost } from "../ports/vendor-host.ts";
import { findAwsCredentials } from "./credentials.ts";
import { serviceUrl } from "./partitions.ts";
import { findAwsRegion } from "./profiles.ts";

interface World {
  readonly env?: Readonly<Record<string, string>>;
  readonly files?: Readonly<Record<string, string>>;
  /** Response bodies by method and URL. Other requests fail. */
  readonly answers?: Readonly<Record<string, string>>;
}

function sourcesOf(
  { env = {}, files = {}, answers: responses }: World,
  calls: VendorCall[] = [],
): VendorHost {
  const call = async (one: VendorCall): Promise<HttpReply> => {
    calls.push(one);
    const body = responses?.[`${one.method} ${one.url}`];
    if (body === undefined) throw new FileError("no route to host");
    return { status: 200, body, headers: {} };
  };
  return {
    environment: (name) => env[name] ?? "",
    readFile: async (path) => {
      const text = files[path];
      if (text === undefined) throw new FileError(`no ${path}`);
      return text;
    },
    call,
    run: async ({ argv }) =>
      JSON.stringify({ Version: 1, AccessKeyId: argv.join("|"), SecretAccessKey: "S" }),
    wallMs: () => 0,
  };
}

const json = JSON.stringify({ Code: "Success", AccessKeyId: "A", SecretAccessKey: "S", Token: "T" });
const keys = { accessKeyId: "A", secretAccessKey: "S", sessionToken: "T" };
const credentialsFile =
  "[other]\naws_access_key_id = X\r\n[work]\r\naws_access_key_id = A\r\naws_secret_access_key=S\r\n";
const machine = "http://169.254.169.254/latest";

test.each<{ readonly from: string; readonly world: World; readonly found: unknown }>([
  { from: "nowhere", world: {}, found: undefined },
  {
    from: "the older variables",
    world: { env: { AWS_ACCESS_KEY: "A", AWS_SECRET_KEY: "S", AWS_SESSION_TOKEN: "T" } },
    found: keys,
  },
  {
    from: "the environment",
    world: { env: { AWS_ACCESS_KEY_ID: "A", AWS_SECRET_ACCESS_KEY: "S", AWS_SESSION_TOKEN: "T" } },
    found: keys,
  },
  {
    from: "a profile of the user's file",
    world: { env: { HOME: "/u", AWS_PROFILE: "work" }, files: { "/u/.aws/credentials": credentialsFile } },
    found: { ...keys, sessionToken: "" },
  },
  {
    from: "the service account of a pod",
    world: {
      env: {
        AWS_WEB_IDENTITY_TOKEN_FILE: "/t",
        AWS_ROLE_ARN: "arn:aws:iam::1:role/r",
        AWS_REGION: "eu-west-1",
      },
      files: { "/t": "jwt\n" },
      answers: {
        "POST https://sts.eu-west-1.amazonaws.com/":
          "<R><AccessKeyId>A</AccessKeyId><SecretAccessKey>S</SecretAccessKey><SessionToken>T</SessionToken></R>",
      },
    },
    found: keys,
  },
  {
    from: "a container",
    world: {
      env: { AWS_CONTAINER_CREDENTIALS_RELATIVE_URI: "/v2/x" },
      answers: { "GET http://169.254.170.2/v2/x": json },
    },
    found: keys,
  },
  {
    from: "a machine of EC2",
    world: {
      answers: {
        [`PUT ${machine}/api/token`]: "session",
        [`GET ${machine}/meta-data/iam/security-credentials/`]: "web\n",
        [`GET ${machine}/meta-data/iam/security-credentials/web`]: json,
      },
    },
    found: keys,
  },
  { from: "a machine that is none of EC2", world: { answers: {} }, found: undefined },
])("credentials from $from", async ({ world, found }) => {
  expect(await findAwsCredentials(sourcesOf(world))).toEqual(found as undefined);
});

const ownKeys = (id: string): string => `aws_access_key_id = ${id}\naws_secret_access_key = S\n`;
const role = (name: string): string => `role_arn = arn:aws:iam::1:role/${name}\n`;
const assumed =
  "<R><AccessKeyId>A</AccessKeyId><SecretAccessKey>S</SecretAccessKey><SessionToken>T</SessionToken></R>";

function withConfig(config: string, credentials = ""): World {
  return {
    env: { HOME: "/u", AWS_PROFILE: "p", AWS_CONTAINER_CREDENTIALS_FULL_URI: "http://127.0.0.1:1/" },
    files: { "/u/.aws/config": config, "/u/.aws/credentials": credentials, "/t": "jwt" },
    answers: {
      "POST https://sts.amazonaws.com/": assumed,
      "POST https://sts.cn-north-1.amazonaws.com.cn/": assumed,
      "GET http://127.0.0.1:1/": json.replace('"A"', '"TASK"'),
    },
  };
}

test.each([
  [
    "keys in the config file",
    withConfig(`[profile p]\n${ownKeys("C # old")}s3 =\n  aws_access_key_id = X`),
    "C",
  ],
  ["quoted keys", withConfig("", `[p]\n${ownKeys('"K"')}`), "K"],
  ["a bare heading in config", withConfig(`[p]\n${ownKeys("C")}`), "C"],
  ["a prefixed heading in credentials", withConfig("", `[profile p]\n${ownKeys("K")}`), "K"],
  ["a stray prefixed heading", withConfig(`[profile p]\n${ownKeys("C")}`, "[profile p]\nrole_arn = r"), "C"],
  ["a stray bare heading", withConfig("[p]\nrole_arn = r", `[p]\n${ownKeys("K")}`), "K"],
  ["keys in both files", withConfig(`[profile p]\n${ownKeys("C")}`, `[p]\n${ownKeys("K")}`), "K"],
  [
    "credential_process",
    withConfig(`[profile p]\ncredential_process = "/a b/get" --for 'x y'`),
    "/a b/get|--for|x y",
  ],
  [
    "credential_process in shell syntax",
    withConfig(`[profile p]\ncredential_process = ~/get $ROLE | jq .a`),
    "sh|-c|~/get $ROLE | jq .a",
  ],
])("a profile with %s", async (_name, world, accessKeyId) => {
  expect(await findAwsCredentials(sourcesOf(world))).toMatchObject({ accessKeyId });
});

test.each([
  [
    "source_profile",
    withConfig(`[profile p]\n${role("r")}source_profile = base`, `[base]\n${ownKeys("K")}`),
    ["K r"],
  ],
  [
    "itself as the source",
    withConfig(`[profile p]\n${role("r")}source_profile = p\n${ownKeys("K")}`),
    ["K r"],
  ],
  [
    "a chain of roles",
    withConfig(
      `[profile p]\n${role("r")}source_profile = q\n[profile q]\n${role("first")}source_profile = default\n[default]\n${ownKeys("K")}`,
    ),
    ["K first", "A r"],
  ],
  ["credential_source", withConfig(`[profile p]\n${role("r")}credential_source = EcsContainer`), ["TASK r"]],
  ["web_identity_token_file", withConfig(`[profile p]\n${role("r")}web_identity_token_file = /t`), ["jwt r"]],
])("role_arn with %s", async (_name, world, expected) => {
  const calls: VendorCall[] = [];
  expect(await findAwsCredentials(sourcesOf(world, calls))).toEqual(keys);
  const assumptions = calls
    .filter(({ method }) => method === "POST")
    .map(({ headers, body }) => {
      const form = new URLSearchParams(body);
      const caller =
        form.get("WebIdentityToken") ?? /Credential=(\w+)/u.exec(headers["authorization"] ?? "")?.[1];
      return `${caller} ${form.get("RoleArn")?.split("/")[1]}`;
    });
  expect(assumptions).toEqual(expected);
});

test("a role is assumed in its own partition, with the profile's options", async () => {
  const options = "external_id = e\nduration_seconds = 900\nrole_session_name = n\nsource_profile = p\n";
  const world = withConfig(`[profile p]\nrole_arn = arn:aws-cn:iam::1:role/r\n${options}${ownKeys("K")}`);
  const calls: VendorCall[] = [];
  await findAwsCredentials(sourcesOf(world, calls));
  expect(calls[0]?.headers["authorization"]).toContain("/cn-north-1/sts/");
  expect(Object.fromEntries(new URLSearchParams(calls[0]?.body))).toMatchObject({
    ExternalId: "e",
    DurationSeconds: "900",
    RoleSessionName: "n",
  });
});

test.each([
  [`source_profile = q\n[profile q]\n${role("r")}source_profile = p`, "source_profile forms a cycle"],
  ["source_profile = none", 'source_profile "none" has no credentials'],
  ["credential_source = Other", 'unknown credential_source "Other"'],
  ["source_profile = p\nmfa_serial = m", "mfa_serial is not supported"],
  ["", "role_arn needs source_profile or credential_source"],
])("a broken role profile is an error: %j", async (more, problem) => {
  const failure = await rejection(
    findAwsCredentials(sourcesOf(withConfig(`[profile p]\n${role("r")}${more}`))),
  );
  expect(failure).toThrow(`AWS profile "p": ${problem}`);
});

test("instance metadata is not queried if disabled", async () => {
  const calls: VendorCall[] = [];
  const world = { env: { AWS_EC2_METADATA_DISABLED: "TRUE" }, answers: {} };
  expect(await findAwsCredentials(sourcesOf(world, calls))).toBeUndefined();
  expect(calls).toEqual([]);
});

test("an STS error does not include the web identity token", async () => {
  const world = {
    env: { AWS_WEB_IDENTITY_TOKEN_FILE: "/t", AWS_ROLE_ARN: "r" },
    files: { "/t": "secret-jwt" },
    answers: {
      "POST https://sts.amazonaws.com/": "<Error><Code>ExpiredToken</Code><Message>old</Message></Error>",
    },
  };
  const failure = await findAwsCredentials(sourcesOf(world)).catch((error: Error) => error.message);
  expect(failure).toBe("AWS STS failed to assume the role: ExpiredToken: old");
});

test.each<{ readonly world: World; readonly region: string | undefined }>([
  { world: { env: { AWS_REGION: "a", AWS_DEFAULT_REGION: "b" } }, region: "a" },
  { world: { env: { AWS_DEFAULT_REGION: "b" } }, region: "b" },
  { world: { env: { HOME: "/h" }, files: { "/h/.aws/config": "[default]\nregion = c\n" } }, region: "c" },
  {
    world: {
      env: { AWS_PROFILE: "p", AWS_CONFIG_FILE: "/f" },
      files: { "/f": "[default]\nregion=c\n[profile p]\nregion=d" },
    },
    region: "d",
  },
  { world: {}, region: undefined },
])("region $region", async ({ world, region }) => {
  expect(await findAwsRegion(sourcesOf(world))).toBe(region as string);
});

test.each([
  ["acm-pca", "us-west-1", "acm-pca-fips.us-west-1"],
  ["acm-pca", "us-gov-west-1", "acm-pca.us-gov-west-1"],
  ["ecs", "us-gov-west-1", "ecs-fips.us-gov-west-1"],
  ["sts", "", "sts-fips.us-east-1"],
])("AWS_USE_FIPS_ENDPOINT sends %s in %j to %s", (service, region, name) => {
  const host = sourcesOf({ env: { AWS_USE_FIPS_ENDPOINT: "True" } });
  expect(serviceUrl(host, service, region)).toBe(`https://${name}.amazonaws.com/`);
});

test.each([
  ['"/a b/get"', ["/a b/get"]],
  ['"/a b/get" "x #y" # note', ["/a b/get|x #y"]],
  [String.raw`"get --for \"x y\""`, [expect.any(String), "get|--for|x y"]],
  ["absent x", ["absent|x"]],
])("credential_process = %s is unquoted only if no such program exists", async (command, expected) => {
  const attempts: string[] = [];
  const run: VendorHost["run"] = async ({ argv }) => {
    attempts.push(argv.join("|"));
    throw argv[0]?.endsWith("get") === true
      ? new FileError("failed")
      : new FileError("not found", { cause: { code: "ENOENT" } });
  };
  const host = sourcesOf(withConfig(`[profile p]\ncredential_process = ${command}`));
  expect(await rejection(findAwsCredentials({ ...host, run }))).toThrow(FileError);
  expect(attempts).toEqual([...expected]);
});

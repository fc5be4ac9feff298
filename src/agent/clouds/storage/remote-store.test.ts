import { describe, expect, test } from "bun:test";
import { signAwsRequest } from "../../../aws/signature.ts";
import { SnapshottedBackup, type AzureDestination, type S3Destination } from "../../../ports/backup-store.ts";
import { NetworkError } from "../../../lib/errors/network-error.ts";
import { rejection } from "../../../lib/testing/rejection.ts";
import { Refused } from "../testing/kit.ts";
import { stringToSign } from "./azure-blob.ts";
import { openRemoteStore } from "./remote-store.ts";
import { Bucket, reply } from "./testing/buckets.ts";

const s3: S3Destination = {
  kind: "aws_storage",
  access_key_id: "AKID",
  secret_access_key: "secret",
  session_token: "",
  sts_endpoint: "",
  role_arn: "",
  role_session_name: "",
  web_identity_token_file: "",
  s3_region: "eu-west-1",
  s3_bucket: "bucket",
  s3_endpoint: "",
  s3_key_prefix: "",
  s3_server_side_encryption: false,
  s3_static_snapshot_name: "",
  s3_force_path_style: false,
  s3_enable_kms: false,
  s3_kms_key: "",
};
const azure: AzureDestination = {
  kind: "azure_blob_storage",
  account_name: "account",
  account_key: "a2V5",
  container_name: "bucket",
  environment: "",
  service_principal_id: "",
  service_principal_secret: "",
  tenant_id: "",
  endpoint: "",
};
const google = { kind: "google_storage", bucket: "bucket", endpoint: "" } as const;
const googleLogin = {
  env: { GOOGLE_APPLICATION_CREDENTIALS: "/key" },
  files: { "/key": JSON.stringify({ type: "authorized_user", token_uri: "https://login.test/token" }) },
  answers: { "POST https://login.test/token": { access_token: "google-token" } },
};

const bytes = (count: number): Uint8Array => Uint8Array.from({ length: count }, (_, at) => 255 - at);

describe.each([
  ["s3", s3, "<Error><Code>AccessDenied</Code><Message>not yours</Message></Error>"],
  [
    "azure",
    azure,
    "<Error><Code>AuthorizationFailure</Code><Message>not yours\nRequestId:1</Message></Error>",
  ],
  ["google", google, '{"error": {"code": 403, "message": "not yours"}}'],
] as const)("%s", (vendor, destination, denial) => {
  const open = () => {
    const bucket = new Bucket(vendor, googleLogin);
    return { bucket, store: openRemoteStore(destination, bucket.host) };
  };

  test.each([0, 1, 10, 11, 30, 35])(
    "an object of %d bytes comes back, in parts of at most 10",
    async (size) => {
      const { bucket, store } = open();
      await store.write("a", bytes(size));
      expect(bucket.objects.get("a")).toEqual(bytes(size));
      expect(bucket.requests.map(({ method }) => method)).not.toContain("GET");
      expect(await store.read("a")).toEqual(bytes(size));
      expect(bucket.requests.filter(({ body }) => body.length > 10 && (body[0] ?? 0) > 127)).toEqual([]);
    },
  );

  test("a list follows its pages, and a deletion is idempotent", async () => {
    const { store } = open();
    for (const name of ["c-1", "c-2", "c-3", "c-4", "c-5", "c-6", "other"]) await store.write(name, bytes(1));
    await store.remove("c-2");
    await store.remove("c-2");
    expect(await store.list("c-")).toEqual(["c-1", "c-3", "c-4", "c-5", "c-6"]);
  });

  test("odd names do not break a list, and a missing object is told from a refusal", async () => {
    const { bucket, store } = open();
    const names = ["c-\u0001", "c-1", "c-a b+%", "c-\ufffd"];
    for (const name of names) bucket.objects.set(name, bytes(1));
    expect(await store.list("c-")).toEqual(names);
    expect(await store.read("gone").catch((error: unknown) => error)).toMatchObject({ reason: "absent" });
  });

  test("throttling and broken connections are retried", async () => {
    const { bucket, store } = open();
    bucket.intercept = () => {
      if (bucket.requests.length % 3 === 1) {
        throw new NetworkError("reset", { errno: "", address: undefined, cause: undefined });
      }
      return bucket.requests.length % 3 === 2 ? reply(503, "", { "retry-after": "2" }) : undefined;
    };
    await store.write("a", bytes(25));
    expect(await store.read("a")).toEqual(bytes(25));
    expect(bucket.host.sleptMs[1]).toBeGreaterThan(2_000);
  });

  describe.each([5, 25])(
    "the last reply to an upload of %d bytes is lost, and the retry is refused",
    (size) => {
      const write = (afterCommit: (objects: Bucket["objects"]) => unknown): Promise<void> => {
        const { bucket } = open();
        const transfer: typeof bucket.host.transfer = async (request) => {
          const response = await bucket.host.transfer(request);
          if (response.status !== 200 || !bucket.objects.has("a")) return response;

          afterCommit(bucket.objects);
          bucket.intercept = ({ method }) => (method === "GET" ? undefined : reply(404, denial));
          throw new NetworkError("reset", { errno: "", address: undefined, cause: undefined });
        };
        return openRemoteStore(destination, { ...bucket.host, transfer }).write("a", bytes(size));
      };

      test("the write succeeds if the object has its content", async () => {
        expect(await write(() => undefined)).toBeUndefined();
      });

      test("the write fails if the object differs or is absent", async () => {
        expect(await rejection(write((objects) => objects.set("a", new Uint8Array(size))))).toThrow(
          "not yours",
        );
        expect(await rejection(write((objects) => objects.clear()))).toThrow("not yours");
      });
    },
  );

  test("a refusal names its cause, and a proxy's page is not an empty list", async () => {
    const { bucket, store } = open();
    bucket.intercept = () => reply(403, denial);
    expect(await rejection(store.write("a", bytes(1)))).toThrow(/returned status 403: .*not yours$/u);
    expect(await rejection(store.remove("a"))).toThrow("not yours");
    expect(bucket.requests).toHaveLength(2);
    bucket.intercept = () => reply(200, "<html>Sign in</html>");
    expect(await rejection(store.list(""))).toThrow("the reply is not");
  });
});

describe("S3", () => {
  const firstRequest = async (settings: Partial<S3Destination>, bucket = new Bucket("s3")) => {
    await openRemoteStore({ ...s3, ...settings }, bucket.host).write("a", bytes(1));
    return bucket.requests[0];
  };

  test("signatures equal the examples of the S3 API reference", async () => {
    const keys = {
      accessKeyId: "AKIAIOSFODNN7EXAMPLE",
      secretAccessKey: "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY",
      sessionToken: "",
    };
    const sign = async (
      method: string,
      path: string,
      headers: Record<string, string>,
    ): Promise<string | undefined> => {
      const request = {
        method,
        url: `https://examplebucket.s3.amazonaws.com${path}`,
        headers,
        body: "",
        service: "s3",
        region: "us-east-1",
      };
      return (await signAwsRequest(request, keys, Date.UTC(2013, 4, 24))).headers["authorization"]?.slice(
        -64,
      );
    };
    const empty = {
      "x-amz-content-sha256": "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855",
    };
    expect(await sign("GET", "/?max-keys=2&prefix=J", empty)).toBe(
      "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7",
    );
    const put = {
      date: "Fri, 24 May 2013 00:00:00 GMT",
      "x-amz-storage-class": "REDUCED_REDUNDANCY",
      "x-amz-content-sha256": "44ce7dd67c959e0d3524ffac1771dfbba87d2b6b4b4e99e42034a8b803f8b072",
    };
    expect(await sign("PUT", "/test%24file.text", put)).toBe(
      "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd",
    );
  });

  test.each([
    [{ s3_key_prefix: "a b/(c)" }, "https://bucket.s3.eu-west-1.amazonaws.com/a%20b/%28c%29/a"],
    [{ s3_bucket: "with.dots" }, "https://s3.eu-west-1.amazonaws.com/with.dots/a"],
    [{ s3_endpoint: "store.test:9000", s3_force_path_style: true }, "https://store.test:9000/bucket/a"],
    [{ s3_endpoint: "http://127.0.0.1:9000/" }, "http://127.0.0.1:9000/bucket/a"],
  ])("%j is addressed as %s", async (settings, url) => {
    expect((await firstRequest(settings))?.url).toBe(url);
  });

  test("encryption is requested", async () => {
    const name = "x-amz-server-side-encryption";
    expect((await firstRequest({ s3_server_side_encryption: true }))?.headers[name]).toBe("AES256");
    expect((await firstRequest({ s3_enable_kms: true, s3_kms_key: "k" }))?.headers).toMatchObject({
      [name]: "aws:kms",
      [`${name}-aws-kms-key-id`]: "k",
    });
  });

  test.each([
    ["AssumeRole", ""],
    ["AssumeRoleWithWebIdentity", "/jwt"],
  ])("%s goes to the configured endpoint", async (action, web_identity_token_file) => {
    const keys =
      "<AccessKeyId>ROLE</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>";
    const bucket = new Bucket("s3", {
      files: { "/jwt": "jwt" },
      answers: { [`POST https://sts.test/ ${action}`]: keys },
    });
    const request = await firstRequest(
      { role_arn: "arn:aws:iam::1:role/r", sts_endpoint: "sts.test", web_identity_token_file },
      bucket,
    );
    expect(request?.headers["authorization"]).toContain("Credential=ROLE/");
  });

  const role_arn = "arn:aws:iam::1:role/r";
  const assumed =
    "<AccessKeyId>ROLE</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>";
  const noKeys = { access_key_id: "", secret_access_key: "" };
  const webIdentity = { AWS_ROLE_ARN: role_arn, AWS_WEB_IDENTITY_TOKEN_FILE: "/jwt" };

  test.each([
    [{ role_arn }, {}, "sts.eu-west-1.amazonaws.com", "/eu-west-1/sts/"],
    [{ role_arn }, { AWS_REGION: "us-west-2" }, "sts.eu-west-1.amazonaws.com", "/eu-west-1/sts/"],
    [{ role_arn, s3_region: "auto" }, {}, "sts.amazonaws.com", "/us-east-1/sts/"],
    [{ role_arn, sts_endpoint: "sts.amazonaws.com" }, {}, "sts.amazonaws.com", "/us-east-1/sts/"],
    [{ role_arn }, { AWS_USE_DUALSTACK_ENDPOINT: "true" }, "sts.eu-west-1.api.aws", "/eu-west-1/sts/"],
    [noKeys, webIdentity, "sts.eu-west-1.amazonaws.com", ""],
    [noKeys, { ...webIdentity, AWS_REGION: "us-west-2" }, "sts.us-west-2.amazonaws.com", ""],
  ])("%j in the environment %j assumes its role at %s", async (...[settings, env, host, scope]) => {
    const bucket = new Bucket("s3", {
      env,
      files: { "/jwt": "jwt" },
      answers: { [`POST https://${host}/`]: assumed },
    });
    expect((await firstRequest(settings, bucket))?.headers["authorization"]).toContain("Credential=ROLE/");
    expect(bucket.host.calls[0]?.headers["authorization"] ?? "").toContain(scope);
  });

  test("configured keys take precedence over a pod's web identity", async () => {
    const request = await firstRequest({}, new Bucket("s3", { env: webIdentity }));
    expect(request?.headers["authorization"]).toContain("Credential=AKID/");
  });

  test.each([
    [{ AWS_REGION: "us-west-2" }, "", "https://bucket.s3.us-west-2.amazonaws.com/a"],
    [{}, "region = us-west-1", "https://bucket.s3.us-west-1.amazonaws.com/a"],
    [{}, "region = r\nendpoint_url = http://127.0.0.1:9", "http://127.0.0.1:9/bucket/a"],
    [
      { AWS_USE_DUALSTACK_ENDPOINT: "true", AWS_ENDPOINT_URL: "http://a", AWS_DEFAULT_REGION: "us-west-2" },
      "use_fips_endpoint = true\nignore_configured_endpoint_urls = true",
      "https://bucket.s3-fips.dualstack.us-west-2.amazonaws.com/a",
    ],
  ])("the environment %j and the profile %j give %s", async (env, profile, url) => {
    const bucket = new Bucket("s3", { env, files: { "/.aws/config": `[default]\n${profile}` } });
    expect((await firstRequest({ s3_region: "" }, bucket))?.url).toBe(url);
  });

  test("a missing region is named, and AWS_CA_BUNDLE applies to S3 and STS", async () => {
    expect(await rejection(firstRequest({ s3_region: "" }))).toThrow("set s3_region or AWS_REGION");
    const responses = { "POST https://sts.eu-west-1.amazonaws.com/": assumed };
    const bucket = new Bucket("s3", {
      env: { AWS_CA_BUNDLE: "/ca" },
      files: { "/ca": "PEM" },
      answers: responses,
    });
    expect((await firstRequest({ role_arn }, bucket))?.authority).toBe("PEM");
    expect(bucket.host.calls[0]?.tls).toEqual({ authority: "PEM" });
  });

  test("a wrong clock costs one request, and an archived object is recognized", async () => {
    const bucket = new Bucket("s3");
    const date = "Fri, 02 Jan 2026 05:00:00 GMT";
    bucket.intercept = ({ headers, method }) => {
      if (headers["x-amz-date"] !== "20260102T050000Z") {
        return reply(403, "<Error><Code>RequestTimeTooSkewed</Code></Error>", { date });
      }
      return method === "GET" ? reply(403, "<Error><Code>InvalidObjectState</Code></Error>") : undefined;
    };
    const store = openRemoteStore(s3, bucket.host);
    await store.write("a", bytes(1));
    expect(await store.read("a").catch((error: unknown) => error)).toMatchObject({ reason: "archived" });
    expect(bucket.requests.map(({ method }) => method)).toEqual(["PUT", "PUT", "GET"]);
  });

  test.each([
    ["<Error><Code>InternalError</Code></Error>", "InternalError"],
    ["", "the reply has no result"],
    ['<?xml version="1.0"?>  ', "the reply has no result"],
  ])("status 200 with %j fails a multipart upload, which is then aborted", async (body, message) => {
    const bucket = new Bucket("s3");
    bucket.intercept = ({ method, url }) =>
      method === "POST" && url.includes("uploadId") ? reply(200, body) : undefined;
    expect(await rejection(openRemoteStore(s3, bucket.host).write("a", bytes(11)))).toThrow(message);
    expect(bucket.requests.at(-1)).toMatchObject({
      method: "DELETE",
      url: expect.stringContaining("uploadId=u%2B1"),
    });
  });

  test("a completion without a result succeeds if the object is stored", async () => {
    const bucket = new Bucket("s3");
    const transfer: typeof bucket.host.transfer = async (request) => {
      const response = await bucket.host.transfer(request);
      return request.method === "POST" && request.url.includes("uploadId") ? reply(200) : response;
    };

    await openRemoteStore(s3, { ...bucket.host, transfer }).write("a", bytes(11));
    expect(bucket.objects.get("a")).toEqual(bytes(11));
  });
});

describe("Azure", () => {
  test("the signed text has the form of the Shared Key reference", () => {
    const headers = { "x-ms-version": "2015-02-21", "x-ms-date": "Fri, 26 Jun 2015 23:39:12 GMT" };
    const url =
      "https://myaccount.blob.core.windows.net/mycontainer?restype=container&comp=metadata&timeout=20";
    expect(stringToSign("myaccount", { method: "GET", url, headers, body: bytes(0) })).toBe(
      "GET\n\n\n\n\n\n\n\n\n\n\n\nx-ms-date:Fri, 26 Jun 2015 23:39:12 GMT\nx-ms-version:2015-02-21\n/myaccount/mycontainer\ncomp:metadata\nrestype:container\ntimeout:20",
    );
  });

  test("a service principal gets one storage token in its own cloud", async () => {
    const bucket = new Bucket("azure", {
      answers: { "POST https://login.chinacloudapi.cn/t/oauth2/v2.0/token": { access_token: "token" } },
    });
    const principal = {
      account_key: "",
      tenant_id: "t",
      service_principal_id: "c",
      service_principal_secret: "s",
    };
    await openRemoteStore({ ...azure, ...principal, environment: "AZURECHINACLOUD" }, bucket.host).write(
      "a",
      bytes(11),
    );
    expect(bucket.host.calls.map(({ body }) => new URLSearchParams(body).get("scope"))).toEqual([
      "https://storage.azure.com/.default",
    ]);
    expect(bucket.requests.at(-1)).toMatchObject({
      url: "https://account.blob.core.chinacloudapi.cn/bucket/a?comp=blocklist",
      headers: { authorization: "Bearer token" },
    });
  });
});

test("an Azure blob keeps the snapshots that were taken of it", async () => {
  const bucket = new Bucket("azure");
  bucket.intercept = () => reply(409, "", { "x-ms-error-code": "SnapshotsPresent" });

  expect(await rejection(openRemoteStore(azure, bucket.host).remove("a"))).toThrow(SnapshottedBackup);
  expect(bucket.requests.map(({ headers }) => headers["x-ms-delete-snapshots"])).toEqual([undefined]);
});

describe("a request for credentials", () => {
  const identity = "GET http://127.0.0.1:1/identity ";
  const managed = { IDENTITY_ENDPOINT: "http://127.0.0.1:1/identity", IDENTITY_HEADER: "header" };
  const role = { ...s3, role_arn: "arn:aws:iam::1:role/r", sts_endpoint: "sts.test" };
  const token = { access_token: "token" };
  const keys =
    "<AccessKeyId>ROLE</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>";

  test.each([
    ["azure", new Refused(429, "")],
    ["azure", new Refused(404, "")],
    ["azure", new Refused(410, "")],
    ["google", new Refused(500, "")],
    ["s3", new Refused(400, "<ErrorResponse><Error><Code>Throttling</Code></Error></ErrorResponse>")],
  ] as const)("is repeated for %s after %j", async (vendor, refusal) => {
    const once = (answer: string | object) => () => (bucket.host.calls.length === 1 ? refusal : answer);
    const bucket: Bucket = new Bucket(vendor, {
      env: { ...googleLogin.env, ...managed },
      files: googleLogin.files,
      answers: {
        [identity]: once(token),
        "POST https://login.test/token": once(token),
        "POST https://sts.test/": once(keys),
      },
    });

    const destination = { azure: { ...azure, account_key: "" }, google, s3: role }[vendor];
    await openRemoteStore(destination, bucket.host).write("a", bytes(1));
    expect(bucket.host.calls).toHaveLength(2);
  });

  test.each([
    [400, 1, 0],
    [500, 5, 3_750],
    [410, 10, 70_000],
  ])("fails with status %d after %d attempts and at least %d ms", async (status, attemptCount, waitedMs) => {
    const bucket = new Bucket("azure", { env: managed, answers: { [identity]: new Refused(status, "") } });
    const store = openRemoteStore({ ...azure, account_key: "" }, bucket.host);

    expect(await rejection(store.write("a", bytes(1)))).toThrow(`returned status ${status}`);
    expect(bucket.host.calls).toHaveLength(attemptCount);
    expect(bucket.host.sleptMs.reduce((sum, one) => sum + one, 0)).toBeGreaterThanOrEqual(waitedMs);
  });
});

describe("Google", () => {
  test("an upload that makes no progress ends, and its session gets no token", async () => {
    const bucket = new Bucket("google", googleLogin);
    bucket.intercept = ({ method }) => (method === "PUT" ? reply(308) : undefined);
    expect(await rejection(openRemoteStore(google, bucket.host).write("a", bytes(11)))).toThrow(
      "no progress",
    );
    expect(bucket.requests.slice(0, 2).map(({ headers }) => headers["authorization"])).toEqual([
      "Bearer google-token",
      undefined,
    ]);
  });

  test("an emulator needs no credentials", async () => {
    const bucket = new Bucket("google", { env: { STORAGE_EMULATOR_HOST: "127.0.0.1:4443" } });
    await openRemoteStore(google, bucket.host).write("a", bytes(1));
    expect(bucket.requests[0]?.url).toBe(
      "http://127.0.0.1:4443/upload/storage/v1/b/bucket/o?uploadType=media&name=a",
    );
    expect(bucket.host.calls).toEqual([]);
  });
});

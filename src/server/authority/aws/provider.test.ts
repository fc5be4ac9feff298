import { expect, test } from "bun:test";
import * as codes from "../../../domain/errors/codes.ts";
import { MockAws } from "../../../../test/support/mocks/mock-aws.ts";
import { VendorFixture } from "../../../../test/support/vendor-fixture.ts";
import { rejection } from "../../../lib/testing/rejection.ts";
import { leafTools } from "../../../runtime/certificates/leaf-tools.ts";
import { readRequest } from "../../../wire/x509/requests.ts";
import { AwsProvider } from "./provider.ts";

const minuteMs = 60_000;
const names = { uri: "spiffe://a.consul/ns/default/dc/dc1/svc/web", dnsNames: [], ipAddresses: [] };
const request = readRequest((await leafTools.request(names)).request);
const config = {
  clusterId: "11111111-2222-3333-4444-555555555555",
  datacenter: "dc1",
  isPrimary: true,
  settings: { LeafCertTTL: "72h", IntermediateCertTTL: "8760h", RootCertTTL: "87600h" },
  state: null,
};

/** A server on EC2 with an instance profile, and no other configuration. */
class World extends VendorFixture {
  readonly aws: MockAws;

  constructor(region = "eu-west-1", partition = "aws", suffix = "amazonaws.com") {
    super();
    this.aws = new MockAws(this.clock, region, partition);
    this.env["AWS_EC2_METADATA_SERVICE_ENDPOINT"] = "http://imds.test";
    this.services.set("http://imds.test", this.aws.metadata);
    this.services.set(`https://sts.${region}.${suffix}`, this.aws.sts);
    this.services.set(`https://acm-pca.${region}.${suffix}`, this.aws.privateCa);
  }

  /** Opens the provider, and returns a function that has it sign a leaf. */
  async signer(): Promise<() => Promise<string>> {
    const provider = await this.finish(AwsProvider.open(this, config));
    return () => this.finish(provider.sign(request));
  }

  issueTimes(): readonly number[] {
    const issues = this.calls.filter(
      ({ headers }) => headers["x-amz-target"] === "ACMPrivateCA.IssueCertificate",
    );
    return issues.map(({ atMs }) => atMs);
  }
}

test.each([
  ["cn-northwest-1", "aws-cn", "amazonaws.com.cn"],
  ["us-gov-east-1", "aws-us-gov", "amazonaws.com"],
  ["us-iso-east-1", "aws-iso", "c2s.ic.gov"],
  ["eusc-de-east-1", "aws-eusc", "amazonaws.eu"],
])("%s has the hosts and template ARNs of %s", async (region, partition, suffix) => {
  const sign = await new World(region, partition, suffix).signer();
  expect(await sign()).toContain("BEGIN CERTIFICATE");
});

test.each<{ readonly source: string; readonly env: Readonly<Record<string, string>> }>([
  { source: "an instance profile", env: {} },
  {
    source: "a web identity",
    env: { AWS_WEB_IDENTITY_TOKEN_FILE: "/token", AWS_ROLE_ARN: "arn:aws:iam::1:role/r" },
  },
  { source: "an assumed role", env: { AWS_CONFIG_FILE: "/config" } },
])("credentials of $source are refreshed before they expire", async ({ env }) => {
  const world = new World();
  Object.assign(world.env, env, { AWS_REGION: "eu-west-1" });
  world.files["/token"] = "jwt";
  world.files["/config"] =
    "[default]\nrole_arn = r\nsource_profile = b\n[profile b]\naws_access_key_id = AKID\naws_secret_access_key = s";
  const sign = await world.signer();
  for (let leaf = 0; leaf < 5; leaf += 1) {
    world.clock.advance(28 * minuteMs);
    await sign();
  }
  // The root and five leaves, none twice; the long-term key and three sessions.
  expect({ issued: world.issueTimes().length, keys: world.aws.keys.size }).toEqual({ issued: 6, keys: 4 });
});

test("unexpired credentials outlast an outage of their source", async () => {
  const world = new World();
  const sign = await world.signer();
  world.services.delete("http://imds.test");
  world.clock.advance(57 * minuteMs);
  await sign();
  world.clock.advance(4 * minuteMs);
  expect(await rejection(sign())).toThrow("no AWS credentials");
});

test("credentials that AWS rejects as expired are replaced at once", async () => {
  const world = new World();
  const sign = await world.signer();
  world.aws.keys.set("ASIA1", 0);
  expect(await sign()).toContain("BEGIN CERTIFICATE");
});

test("throttling is retried with jittered exponential backoff, then reported as a rate limit", async () => {
  const world = new World();
  const sign = await world.signer();
  world.aws.issueIntervalMs = 3_000;
  expect(await sign()).toContain("BEGIN CERTIFICATE");
  world.aws.issueIntervalMs = minuteMs;
  world.calls.length = 0;
  expect(await rejection(sign())).toThrow(codes.signRate.text);
  const times = world.issueTimes();
  const delays = times.slice(1).map((atMs, retry) => (atMs - (times[retry] ?? 0)) / 2 ** retry);
  expect(new Set(delays).size).toBe(5);
  for (const delay of delays) expect(delay).toBeWithin(250, 500);
});

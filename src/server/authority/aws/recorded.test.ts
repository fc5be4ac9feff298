import { expect, test } from "bun:test";
import type { MockReply, MockRequest } from "../../../../test/support/mocks/mock-ca.ts";
import { VendorFixture } from "../../../../test/support/vendor-fixture.ts";
import { messageOf } from "../../../lib/errors.ts";
import { listeningLog } from "../../../lib/testing/listening-log.ts";
import { recordCases, type Draw, type Recorder } from "../../../lib/testing/recorded.ts";
import { sortedFields } from "../../../lib/testing/sorted-fields.ts";
import type { ParsedCsr } from "../../../wire/x509/requests.ts";
import { AwsProvider } from "./provider.ts";

const clusterId = "11111111-2222-3333-4444-555555555555";
const ok = (body: object): MockReply => ({ status: 200, body });
const refusal = (__type: string): MockReply => ({ status: 400, body: { __type } });
const actions = [
  "CreateCertificateAuthority",
  "DescribeCertificateAuthority",
  "GetCertificateAuthorityCsr",
  "IssueCertificate",
  "GetCertificate",
  "ImportCertificateAuthorityCertificate",
  "GetCertificateAuthorityCertificate",
];

/** A scripted Private CA. It records each request but status requests and repeated polls, whose number is free. */
function scriptedCa(draw: Draw, record: Recorder, nowMs: () => number): (request: MockRequest) => MockReply {
  const failing = draw.chance(1, 2) ? draw.oneOf([...actions, "IssueCertificate", "GetCertificate"]) : "";
  const failure = draw.oneOf([
    "AccessDeniedException",
    "LimitExceededException",
    "InvalidStateException",
    "ThrottlingException",
  ]);
  const creationMs = draw.mostly(draw.oneOf([0, 700]), [Infinity]);
  const issueMs = draw.mostly(draw.oneOf([0, 0, 1_000]), [12_000, Infinity]);
  const pending = draw.oneOf([refusal("RequestInProgressException"), ok({})]);
  const found = draw.oneOf([
    "ACTIVE",
    "PENDING_CERTIFICATE",
    draw.oneOf(["DISABLED", "CREATING", undefined]),
  ]);
  const made = draw.mostly("PENDING_CERTIFICATE", ["FAILED", "ACTIVE"]);
  let createdMs: number | undefined;
  let issuedMs = 0;
  let lastAction = "";

  return ({ header, body }) => {
    const action = header("x-amz-target").replace("ACMPrivateCA.", "");
    if (action === "IssueCertificate") issuedMs = nowMs();
    const isRepeatedPoll = action === "GetCertificate" && action === lastAction;
    lastAction = action;
    if (action !== "DescribeCertificateAuthority" && !isRepeatedPoll) record(action, sortedFields(body));
    if (action === failing) return refusal(failure);

    switch (action) {
      case "CreateCertificateAuthority":
        createdMs = nowMs();
        return ok({ CertificateAuthorityArn: "made" });
      case "DescribeCertificateAuthority":
        if (createdMs === undefined) return ok({ CertificateAuthority: { Status: found } });
        return ok({ CertificateAuthority: { Status: nowMs() - createdMs < creationMs ? "CREATING" : made } });
      case "GetCertificate":
        return nowMs() - issuedMs < issueMs ? pending : ok({ Certificate: "ISSUED" });
      default:
        return ok({ Csr: "CSR", CertificateArn: "issued", Certificate: "OWN", CertificateChain: "CHAIN" });
    }
  };
}

function randomConfig({ oneOf, mostly, chance }: Draw): Parameters<typeof AwsProvider.open>[1] {
  const [PrivateKeyType, PrivateKeyBits] = oneOf([
    ["ec", 256],
    ["rsa", 2048],
    ["rsa", 4096],
  ] as const);
  const settings = {
    PrivateKeyType,
    PrivateKeyBits,
    ExistingARN: oneOf(["", "", "named"]),
    LeafCertTTL: oneOf(["24h", "71h"]),
    IntermediateCertTTL: "8760h",
    RootCertTTL: "87600h",
  };
  const state = mostly(null, [{ CA_ARN: "stored" }]);
  return { clusterId, datacenter: "dc1", isPrimary: chance(2, 3), settings, state };
}

async function runCase(draw: Draw, record: Recorder): Promise<void> {
  const world = new VendorFixture();
  Object.assign(world.env, {
    AWS_REGION: "eu-west-1",
    AWS_ACCESS_KEY_ID: "id",
    AWS_SECRET_ACCESS_KEY: "key",
  });
  const ca = scriptedCa(draw, record, () => world.clock.monotonicMs());
  world.services.set("https://acm-pca.eu-west-1.amazonaws.com", ca);
  let idCount = 0;
  const deps = {
    clock: world.clock,
    host: world.host,
    rng: world.rng,
    uuid: () => `${String((idCount += 1)).padStart(8, "0")}-0000-4000-8000-000000000000`,
    log: listeningLog((level, message, fields) => record(`${level}: ${message}`, sortedFields(fields))),
  };
  const fail = (error: unknown): undefined => void record(`failed: ${messageOf(error)}`, messageOf(error));

  const provider = await world.finish(AwsProvider.open(deps, randomConfig(draw))).catch(fail);
  if (provider === undefined) return;
  record("opened", provider.state);

  const uris = draw.oneOf([[], [`spiffe://${clusterId}.consul`], ["spiffe://other.consul"]]);
  const request = { pem: "REQUEST", uris } as Partial<ParsedCsr> as ParsedCsr;
  const calls: readonly (() => Promise<unknown>)[] = [
    () => provider.root(),
    () => provider.signingCertificate(),
    () => provider.sign(request),
    () => provider.signIntermediate(request),
    () => provider.requestIntermediate(),
    () => provider.acceptIntermediate({ intermediate: "SIGNED", root: "ROOT" }),
    () => provider.abandon(),
  ];
  for (const call of calls.filter(() => draw.chance(1, 2))) {
    await world.finish(Promise.try(call)).then((result) => record("result", sortedFields(result)), fail);
  }
}

test("seeded replies of AWS give the recorded requests, results and errors", async () => {
  expect(await recordCases(200, runCase)).toMatchInlineSnapshot(`
    "127 CreateCertificateAuthority
    121 GetCertificate
    99 GetCertificateAuthorityCertificate
    146 GetCertificateAuthorityCsr
    97 ImportCertificateAuthorityCertificate
    169 IssueCertificate
    21 failed: AWS Private CA refused: AccessDeniedException
    18 failed: AWS Private CA refused: InvalidStateException
    7 failed: AWS Private CA refused: LimitExceededException
    11 failed: AWS Private CA refused: ThrottlingException
    8 failed: Rate limit reached, try again later
    14 failed: gave up waiting for Private CA
    7 failed: gave up waiting for certificate issued
    20 failed: incoming CSR domain _ is not valid for our domain _
    24 failed: provider is not the root certificate authority
    3 failed: the configured PCA is not active: status is CREATING
    10 failed: the configured PCA is not active: status is DISABLED
    9 failed: the configured PCA is not active: status is FAILED
    13 failed: the configured PCA is not active: status is undefined
    105 opened
    316 result
    86 warn: a new private CA may remain in AWS, which bills it: delete it if it stays
    b806d90e6efaa387"
  `);
});

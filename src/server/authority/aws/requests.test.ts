/** Tests what the provider sends to AWS Private CA, and how it handles each reply. */
import { expect, test } from "bun:test";
import * as codes from "../../../domain/errors/codes.ts";
import { rejection } from "../../../lib/testing/rejection.ts";
import { CaError } from "../ca-store.ts";
import { clusterId, csrFor, ScriptedCa } from "./testing/scripted-ca.ts";

const create = "CreateCertificateAuthority";
const issue = "IssueCertificate";
const install = "ImportCertificateAuthorityCertificate";
const token = expect.stringMatching(/^.{1,36}$/u) as string;
const template = (name: string): string => `arn:aws:acm-pca:::template/${name}/V1`;
const rateLimit = new RegExp(`^${RegExp.escape(codes.signRate.text)}$`, "u");

test.each([
  { type: "ec", bits: 256, KeyAlgorithm: "EC_prime256v1", SigningAlgorithm: "SHA256WITHECDSA" },
  { type: "rsa", bits: 2048, KeyAlgorithm: "RSA_2048", SigningAlgorithm: "SHA256WITHRSA" },
  { type: "rsa", bits: 4096, KeyAlgorithm: "RSA_4096", SigningAlgorithm: "SHA256WITHRSA" },
])(
  "a primary gets a self-signed root with a key of $type $bits",
  async ({ type, bits, KeyAlgorithm, SigningAlgorithm }) => {
    const aws = new ScriptedCa();
    const provider = await aws.open({ PrivateKeyType: type, PrivateKeyBits: bits });

    expect(await aws.finish(provider.root())).toBe("OWN\n");
    expect([provider.state, aws.warnings]).toEqual([{ CA_ARN: "new-ca" }, []]);
    expect(aws.sent(create)).toEqual([
      {
        CertificateAuthorityType: "ROOT",
        CertificateAuthorityConfiguration: {
          KeyAlgorithm,
          SigningAlgorithm,
          Subject: { CommonName: expect.stringMatching(/^pri-\w+\.aws\.ca\.11111111\.consul$/u) },
        },
        RevocationConfiguration: { CrlConfiguration: { Enabled: false } },
        IdempotencyToken: token,
        Tags: expect.arrayContaining([
          { Key: "consul_cluster_id", Value: clusterId },
          { Key: "consul_datacenter", Value: "dc1" },
        ]),
      },
    ]);
    expect(aws.sent(issue)).toEqual([
      {
        CertificateAuthorityArn: "new-ca",
        Csr: btoa("CSR"),
        SigningAlgorithm,
        TemplateArn: template("RootCACertificate"),
        IdempotencyToken: token,
        Validity: { Type: "DAYS", Value: 3_650 },
      },
    ]);
    expect(aws.sent(install)).toEqual([
      { CertificateAuthorityArn: "new-ca", Certificate: btoa("SIGNED CSR\n") },
    ]);
  },
);

test("a secondary gets a subordinate CA, which the primary signs", async () => {
  const aws = new ScriptedCa();
  const provider = await aws.open({}, { isPrimary: false });
  expect([provider.state, aws.changes()]).toEqual([{ CA_ARN: "new-ca" }, [create]]);
  expect(aws.sent(create)[0]).toMatchObject({
    CertificateAuthorityType: "SUBORDINATE",
    CertificateAuthorityConfiguration: { Subject: { CommonName: expect.stringMatching(/^sec-/u) } },
  });
  expect(await rejection(provider.root())).toThrow(CaError);

  expect(await aws.finish(provider.requestIntermediate())).toEqual({ request: "CSR", opaque: "" });
  await aws.finish(provider.acceptIntermediate({ intermediate: "SIGNED", root: "ROOT" }));
  expect(aws.sent(install)).toEqual([
    { CertificateAuthorityArn: "new-ca", Certificate: btoa("SIGNED"), CertificateChain: btoa("ROOT") },
  ]);
});

test("each new CA has its own name and idempotency token", async () => {
  const aws = new ScriptedCa();
  await aws.open();
  await aws.open();

  const [first, second] = aws.sent(create);
  for (const field of ["IdempotencyToken", "CertificateAuthorityConfiguration"]) {
    expect(first?.[field]).not.toEqual(second?.[field]);
  }
});

test.each([
  { ExistingARN: "named", state: null, arn: "named" },
  { ExistingARN: "named", state: { CA_ARN: "stored" }, arn: "named" },
  { ExistingARN: "", state: { CA_ARN: "stored" }, arn: "stored" },
])("uses an active CA as it is: %j", async ({ ExistingARN, state, arn }) => {
  const aws = new ScriptedCa();
  aws.status = "ACTIVE";
  const provider = await aws.open({ ExistingARN }, { state });
  await provider.abandon();

  expect([provider.state, aws.changes(), aws.warnings]).toEqual([{ CA_ARN: arn }, [], []]);
  expect(aws.sent("DescribeCertificateAuthority")).toContainEqual({ CertificateAuthorityArn: arn });
});

test.each([true, false])(
  "an existing CA without a certificate signs itself if primary: %p",
  async (isPrimary) => {
    const aws = new ScriptedCa();
    await aws.open({ ExistingARN: "named" }, { isPrimary });
    expect(aws.changes()).toEqual(isPrimary ? [issue, install] : []);
  },
);

test.each(["DISABLED", "EXPIRED", "DELETED", "FAILED", "CREATING", undefined])(
  "rejects an existing CA whose status stays %p, and does not replace it",
  async (status) => {
    const aws = new ScriptedCa();
    aws.status = status;
    const failure = await rejection(aws.open({ ExistingARN: "named" }));

    expect(failure).toThrow(CaError);
    if (status !== undefined && status !== "CREATING") expect(failure).toThrow(status);
    expect([aws.changes(), aws.warnings]).toEqual([[], []]);
  },
);

test.each([true, false])("waits while AWS creates the CA; primary: %p", async (isPrimary) => {
  const aws = new ScriptedCa();
  aws.creationMs = 60_000;
  const provider = await aws.open({}, { isPrimary });

  expect(aws.changes()).toEqual(isPrimary ? [create, issue, install] : [create]);
  expect(aws.sent("DescribeCertificateAuthority").length).toBeLessThan(60);
  if (!isPrimary) expect((await aws.finish(provider.requestIntermediate())).request).toBe("CSR");
});

test.each([{ creationMs: Infinity }, { status: "FAILED" }])(
  "names a new CA that is unusable: %o",
  async (script) => {
    const aws = Object.assign(new ScriptedCa(), script);
    const startMs = aws.clock.monotonicMs();

    expect(await rejection(aws.open())).toThrow(CaError);
    expect(aws.clock.monotonicMs() - startMs).toBeLessThan(300_000);
    expect([aws.changes(), aws.warnings]).toEqual([[create], [expect.stringContaining("new-ca")]]);
  },
);

test.each([
  create,
  "DescribeCertificateAuthority",
  "GetCertificateAuthorityCsr",
  issue,
  "GetCertificate",
  install,
])("a denial of %s is reported at once, with a warning that a billed CA may remain", async (action) => {
  const aws = new ScriptedCa();
  aws.refuse(action, "AccessDeniedException");

  expect(await rejection(aws.open())).toThrow("AccessDeniedException");
  expect([aws.sent(action).length, aws.sent(create).length]).toEqual([1, 1]);
  expect(aws.sent("DeleteCertificateAuthority")).toEqual([]);
  expect(aws.warnings).toEqual([expect.stringContaining(action === create ? clusterId : "new-ca")]);
});

test("the quota of CAs is not reported as a limit on signing", async () => {
  const aws = new ScriptedCa();
  aws.refuse(create, "LimitExceededException");
  expect(await rejection(aws.open())).toThrow("LimitExceededException");
});

test("a CA without a certificate has no signing certificate", async () => {
  const aws = new ScriptedCa();
  const provider = await aws.openActive();
  aws.refuse("GetCertificateAuthorityCertificate", "InvalidStateException");
  expect(await aws.finish(provider.signingCertificate())).toBe("");

  aws.refuse("GetCertificateAuthorityCertificate", "AccessDeniedException");
  expect(await rejection(aws.finish(provider.signingCertificate()))).toThrow("AccessDeniedException");
});

test("requests a root for at least one day, which is AWS's minimum", async () => {
  const aws = new ScriptedCa();
  await aws.open({ RootCertTTL: "12h", SkipValidate: true });
  expect(aws.sent(issue)).toMatchObject([{ Validity: { Type: "DAYS", Value: 1 } }]);
});

test.each([
  { method: "sign", LeafCertTTL: "24h", name: "EndEntityCertificate", days: 1 },
  { method: "sign", LeafCertTTL: "71h", name: "EndEntityCertificate", days: 2 },
  { method: "signIntermediate", LeafCertTTL: "72h", name: "SubordinateCACertificate_PathLen0", days: 365 },
] as const)("$method requests $name for $days days", async ({ method, LeafCertTTL, name, days }) => {
  const aws = new ScriptedCa();
  const provider = await aws.openActive({ LeafCertTTL });

  expect(await aws.finish(provider[method](csrFor(`spiffe://${clusterId}.consul`)))).toBe("SIGNED REQUEST\n");
  expect(aws.sent(issue)).toEqual([
    {
      CertificateAuthorityArn: "named",
      Csr: btoa("REQUEST"),
      SigningAlgorithm: "SHA256WITHECDSA",
      TemplateArn: template(name),
      IdempotencyToken: token,
      Validity: { Type: "DAYS", Value: days },
    },
  ]);
  expect(aws.sent("GetCertificate")).toContainEqual({
    CertificateAuthorityArn: "named",
    CertificateArn: "arn of REQUEST",
  });
});

test("an intermediate of another trust domain is not signed", async () => {
  const aws = new ScriptedCa();
  const provider = await aws.openActive();

  const signing = provider.signIntermediate(csrFor("spiffe://other.consul"));
  expect(await rejection(signing)).toThrow("is not valid for our domain");
  expect(aws.changes()).toEqual([]);
});

test("an idempotency token is shared only by the retries of one certificate", async () => {
  const aws = new ScriptedCa();
  const provider = await aws.openActive();
  aws.refuse(issue, "ThrottlingException", 1_000);
  await aws.finish(provider.sign(csrFor()));
  await aws.finish(provider.sign(csrFor()));

  const tokens = aws.sent(issue).map((body) => body["IdempotencyToken"]);
  expect(tokens.length).toBeGreaterThan(2);
  expect([new Set(tokens.slice(0, -1)).size, new Set(tokens).size]).toEqual([1, 2]);
});

test.each(["RequestInProgressException", "ThrottlingException", "an empty reply"])(
  "waits for a certificate through %s, and pays for it once",
  async (kind) => {
    const aws = new ScriptedCa();
    const provider = await aws.openActive();
    if (kind.endsWith("Exception")) aws.refuse("GetCertificate", kind, 60_000);
    else aws.emptyMs = 60_000;

    expect(await aws.finish(provider.sign(csrFor()))).toBe("SIGNED REQUEST\n");
    expect(aws.sent(issue)).toHaveLength(1);
    expect(aws.sent("GetCertificate").length).toBeLessThan(60);
  },
);

test("gives up on a certificate that never comes", async () => {
  const aws = new ScriptedCa();
  const provider = await aws.openActive();
  aws.refuse("GetCertificate", "RequestInProgressException");
  const startMs = aws.clock.monotonicMs();

  expect(await rejection(aws.finish(provider.sign(csrFor())))).toThrow(CaError);
  expect(aws.clock.monotonicMs() - startMs).toBeLessThan(300_000);
  expect(aws.sent(issue)).toHaveLength(1);
});

test.each([
  [issue, "ThrottlingException", rateLimit],
  [issue, "LimitExceededException", rateLimit],
  [issue, "MalformedCSRException", /MalformedCSRException/u],
  ["GetCertificate", "RequestFailedException", /RequestFailedException/u],
])("signing fails if %s gets %s", async (action, kind, message) => {
  const aws = new ScriptedCa();
  const provider = await aws.openActive();
  aws.refuse(action, kind);

  const failure = await rejection(aws.finish(provider.sign(csrFor())));
  expect(failure).toThrow(CaError);
  expect(failure).toThrow(message);
});

test("a stopped provider ends its wait for a certificate", async () => {
  const aws = new ScriptedCa();
  const provider = await aws.openActive();
  aws.refuse("GetCertificate", "RequestInProgressException");
  const signing = rejection(provider.sign(csrFor()));
  while (aws.sent("GetCertificate").length === 0 || aws.clock.timerCount === 0) await aws.clock.pass(10);
  const callCount = aws.calls.length;
  provider.stop();

  expect(await signing).toThrow(CaError);
  expect([aws.calls.length, aws.clock.timerCount]).toEqual([callCount, 0]);
});

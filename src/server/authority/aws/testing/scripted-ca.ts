/** An AWS Private CA whose delays and refusals a test sets. Source: AWS Private CA's API reference. */
import type { MockReply, MockRequest } from "../../../../../test/support/mocks/mock-ca.ts";
import { VendorFixture } from "../../../../../test/support/vendor-fixture.ts";
import { listeningLog } from "../../../../lib/testing/listening-log.ts";
import type { JsonObject } from "../../../../wire/schema/codec.ts";
import type { ParsedCsr } from "../../../../wire/x509/requests.ts";
import type { ProviderConfig } from "../../provider.ts";
import { AwsProvider } from "../provider.ts";

export const clusterId = "11111111-2222-3333-4444-555555555555";
export const csrFor = (...uris: readonly string[]): ParsedCsr =>
  ({ pem: "REQUEST", uris }) as Partial<ParsedCsr> as ParsedCsr;

const ok = (body: object): MockReply => ({ status: 200, body });

export class ScriptedCa extends VendorFixture {
  /** Status of the CA once it is created. An import makes it `ACTIVE`. */
  status: string | undefined = "PENDING_CERTIFICATE";
  /** Time for which a new CA is `CREATING`. */
  creationMs = 0;
  /** Time for which GetCertificate succeeds without a certificate. */
  emptyMs = 0;
  /** Warnings and errors, with their fields. */
  readonly warnings: string[] = [];
  override readonly log: VendorFixture["log"] = listeningLog((level, message, fields) => {
    if (level === "warn" || level === "error") this.warnings.push(`${message} ${JSON.stringify(fields)}`);
  });
  readonly #requests: { action: string; body: MockRequest["body"]; isAccepted: boolean }[] = [];
  readonly #refusals = new Map<string, { kind: string; forMs: number; endMs?: number }>();
  #createdMs = -Infinity;
  #issuedMs = -Infinity;

  constructor() {
    super();
    Object.assign(this.env, {
      AWS_REGION: "eu-west-1",
      AWS_ACCESS_KEY_ID: "id",
      AWS_SECRET_ACCESS_KEY: "key",
    });
    this.services.set("https://acm-pca.eu-west-1.amazonaws.com", ({ header, body }) => {
      const action = header("x-amz-target").replace("ACMPrivateCA.", "");
      const reply = this.#refusal(action) ?? this.#act(action, body);
      this.#requests.push({ action, body, isAccepted: reply.status === 200 });
      return reply;
    });
  }

  /** Refuses `action` for `forMs`, counted from its next request. */
  refuse(action: string, kind: string, forMs = Infinity): void {
    this.#refusals.set(action, { kind, forMs });
  }

  /** Returns the bodies of all requests for `action`. */
  sent(action: string): readonly MockRequest["body"][] {
    return this.#requests.filter((one) => one.action === action).map(({ body }) => body);
  }

  /** Lists the accepted actions that change or bill something. */
  changes(): readonly string[] {
    const accepted = this.#requests.filter(({ isAccepted }) => isAccepted).map(({ action }) => action);
    return accepted.filter((action) => !/^(?:Get|Describe)/u.test(action));
  }

  open(settings: JsonObject = {}, more: Partial<ProviderConfig> = {}): Promise<AwsProvider> {
    const lifetimes = { LeafCertTTL: "72h", IntermediateCertTTL: "8760h", RootCertTTL: "87600h" };
    const config = { clusterId, datacenter: "dc1", isPrimary: true, state: null, ...more };
    return this.finish(AwsProvider.open(this, { ...config, settings: { ...lifetimes, ...settings } }));
  }

  /** Opens a provider for an active CA, whose ARN is `named`. */
  openActive(settings: JsonObject = {}): Promise<AwsProvider> {
    this.status = "ACTIVE";
    return this.open({ ExistingARN: "named", ...settings });
  }

  #refusal(action: string): MockReply | undefined {
    const refusal = this.#refusals.get(action);
    if (refusal === undefined) return undefined;

    const nowMs = this.clock.monotonicMs();
    refusal.endMs ??= nowMs + refusal.forMs;
    return nowMs < refusal.endMs ? { status: 400, body: { __type: refusal.kind } } : undefined;
  }

  #act(action: string, body: MockRequest["body"]): MockReply {
    const nowMs = this.clock.monotonicMs();
    const isCreating = nowMs - this.#createdMs < this.creationMs;
    if (action === "DescribeCertificateAuthority") {
      return ok({ CertificateAuthority: { Status: isCreating ? "CREATING" : this.status } });
    }
    if (isCreating) return { status: 400, body: { __type: "InvalidStateException" } };

    switch (action) {
      case "CreateCertificateAuthority":
        this.#createdMs = nowMs;
        return ok({ CertificateAuthorityArn: "new-ca" });
      case "GetCertificateAuthorityCsr":
        return ok({ Csr: "CSR" });
      case "IssueCertificate":
        this.#issuedMs = nowMs;
        return ok({ CertificateArn: `arn of ${atob(String(body["Csr"]))}` });
      case "GetCertificate": {
        const Certificate = String(body["CertificateArn"]).replace("arn of", "SIGNED");
        return ok(nowMs - this.#issuedMs < this.emptyMs ? {} : { Certificate, CertificateChain: "CHAIN" });
      }
      case "ImportCertificateAuthorityCertificate":
        this.status = "ACTIVE";
        return ok({});
      case "GetCertificateAuthorityCertificate":
        return ok({ Certificate: "OWN", CertificateChain: "CHAIN" });
      default:
        return ok({});
    }
  }
}

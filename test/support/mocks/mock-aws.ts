/**
 * AWS Private CA, STS and the instance metadata service, with expiring credentials and throttling.
 *
 * Sources: the API references of AWS Private CA and STS; the EC2 user guide; AWS's GovCloud user guide for ARNs.
 */
import type { Clock } from "../../../src/lib/clock.ts";
import { writeRequest } from "../../../src/wire/x509/requests.ts";
import { MockCa, type MockReply, type MockRequest } from "./mock-ca.ts";

const refused = (kind: string): MockReply => ({ status: 400, body: { __type: kind, message: "no" } });
const sessionMs = 3_600_000;

export class MockAws {
  /** Actions of Private CA. */
  readonly calls: string[] = [];
  readonly arn: string;
  /** Least time between two certificates; faster requests are throttled. */
  issueIntervalMs = 0;
  /** Expiry of each known access key. */
  readonly keys: Map<string, number> = new Map([["AKID", Infinity]]);
  readonly #clock: Clock;
  readonly #region: string;
  readonly #partition: string;
  #authority: MockCa | undefined;
  #status = "CREATING";
  #issuedAtMs = -Infinity;
  readonly #certificates = new Map<string, string>();
  /** Certificates that were polled: the first poll finds each one in progress. */
  readonly #requests = new Set<string>();

  constructor(clock: Clock, region: string, partition = "aws") {
    this.#clock = clock;
    this.#region = region;
    this.#partition = partition;
    this.arn = `arn:${partition}:acm-pca:${region}:111122223333:certificate-authority/1`;
  }

  /** Serves IMDSv2 for an instance with a role. */
  readonly metadata = ({ method, path, header }: MockRequest): MockReply => {
    if (method === "PUT") return { status: 200, body: "imds-session" };
    if (header("x-aws-ec2-metadata-token") !== "imds-session") return { status: 401, body: "" };
    if (path.endsWith("/document")) return { status: 200, body: { region: this.#region } };
    if (path.endsWith("/security-credentials/")) return { status: 200, body: "server-role" };
    return { status: 200, body: { ...this.#newSession(), Token: "session-token" } };
  };

  readonly sts = (request: MockRequest): MockReply => {
    const problem = request.body["Action"] === "AssumeRole" ? this.#authenticate(request, "sts") : undefined;
    if (problem !== undefined) return { status: 403, body: `<Error><Code>${problem}</Code></Error>` };
    const fields = Object.entries({ ...this.#newSession(), SessionToken: "session-token" });
    const xml = fields.map(([name, value]) => `<${name}>${value}</${name}>`).join("");
    return { status: 200, body: `<Credentials>${xml}</Credentials>` };
  };

  readonly privateCa = async (request: MockRequest): Promise<MockReply> => {
    const action = request.header("x-amz-target").replace(/^ACMPrivateCA\./u, "");
    this.calls.push(action);
    const problem = this.#authenticate(request, "acm-pca");
    if (problem !== undefined) return refused(problem);
    if (action === "CreateCertificateAuthority") {
      this.#authority = await MockCa.make();
      return { status: 200, body: { CertificateAuthorityArn: this.arn } };
    }
    if (this.#authority === undefined || request.body["CertificateAuthorityArn"] !== this.arn)
      return refused("ResourceNotFoundException");
    return this.#act(this.#authority, action, request.body);
  };

  #newSession(): Readonly<Record<string, string>> {
    const AccessKeyId = `ASIA${this.keys.size}`;
    const expiresAtMs = this.#clock.wallMs() + sessionMs;
    this.keys.set(AccessKeyId, expiresAtMs);
    return { AccessKeyId, SecretAccessKey: "secret", Expiration: new Date(expiresAtMs).toISOString() };
  }

  /** Checks the key and the scope of a signature, and returns an error code if they are wrong. */
  #authenticate({ header }: MockRequest, service: string): string | undefined {
    const [, key = "", scope] =
      /^AWS4-HMAC-SHA256 Credential=(\w+)\/\d{8}\/(.*)\/aws4_request, /u.exec(header("authorization")) ?? [];
    if (scope !== `${this.#region}/${service}`) return "InvalidSignatureException";
    const expiresAtMs = this.keys.get(key);
    if (expiresAtMs === undefined || (key.startsWith("ASIA") && header("x-amz-security-token") === ""))
      return "UnrecognizedClientException";
    return expiresAtMs <= this.#clock.wallMs() ? "ExpiredTokenException" : undefined;
  }

  #act(authority: MockCa, action: string, body: MockRequest["body"]): MockReply {
    const decoded = (name: string): string => atob(String(body[name]));
    switch (action) {
      case "DescribeCertificateAuthority": {
        const Status = this.#status;
        if (Status === "CREATING") this.#status = "PENDING_CERTIFICATE";
        return { status: 200, body: { CertificateAuthority: { Status } } };
      }
      case "GetCertificateAuthorityCsr": {
        const names = { uris: [], dnsNames: [], ipAddresses: [], isAuthority: true };
        return { status: 200, body: { Csr: writeRequest(authority.key, names) } };
      }
      case "IssueCertificate": {
        if (!String(body["TemplateArn"]).startsWith(`arn:${this.#partition}:acm-pca:::template/`))
          return refused("InvalidArnException");
        if (this.#clock.wallMs() < this.#issuedAtMs + this.issueIntervalMs)
          return refused("ThrottlingException");
        this.#issuedAtMs = this.#clock.wallMs();
        const isRoot = String(body["TemplateArn"]).includes("RootCACertificate");
        const isLeaf = String(body["TemplateArn"]).includes("EndEntity");
        const arn = `${this.#certificates.size}`;
        this.#certificates.set(
          arn,
          isRoot ? authority.becomeRoot("AWS", []) : authority.sign(decoded("Csr"), !isLeaf),
        );
        return { status: 200, body: { CertificateArn: arn } };
      }
      case "GetCertificate": {
        const arn = String(body["CertificateArn"]);
        if (!this.#requests.has(arn)) {
          this.#requests.add(arn);
          return refused("RequestInProgressException");
        }
        return { status: 200, body: { Certificate: this.#certificates.get(arn) } };
      }
      case "ImportCertificateAuthorityCertificate":
        authority.certificate = decoded("Certificate");
        this.#status = "ACTIVE";
        return { status: 200, body: "" };
      case "GetCertificateAuthorityCertificate":
        return { status: 200, body: { Certificate: authority.certificate } };
      case "UpdateCertificateAuthority":
      case "DeleteCertificateAuthority":
        return { status: 200, body: "" };
      default:
        return refused("InvalidActionException");
    }
  }
}

/**
 * Mock of Vault 1.13: logins, mounts and the PKI endpoints that the provider uses. Source: Vault's API documentation.
 */
import type { Clock } from "../../../src/lib/clock.ts";
import { ManualClock } from "../../../src/lib/testing/manual-clock.ts";
import { stringMember } from "../../../src/lib/text/json-path.ts";
import { writeRequest } from "../../../src/wire/x509/requests.ts";
import { MockCa, MockHttpServer, type MockHandler, type MockReply, type MockRequest } from "./mock-ca.ts";
import { TokenStore, type TokenRole } from "./mock-vault-tokens.ts";

interface Mount {
  /** Keys and certificates by id; an issuer has the id of its key. */
  readonly issuers: Map<string, MockCa>;
  default: string;
}

const ok = (data: object = {}): MockReply => ({ status: 200, body: { data } });
const refused = (status: number, why: string): MockReply => ({ status, body: { errors: [why] } });

/** A standby node without request forwarding: it redirects to the active node. */
export function vaultStandby(activeUrl: string): MockHandler {
  return ({ path }) => ({ status: 307, body: "", headers: { location: `${activeUrl}${path}` } });
}

export class MockVault implements Disposable {
  readonly tokens: TokenStore;
  /** A periodic token. */
  readonly token: string;
  /** Applies to the tokens of later logins. */
  role: TokenRole = { ttl: 3_600, maxTtl: 86_400, type: "service" };
  /** Paths that no policy grants. */
  readonly denied: Set<string> = new Set();
  /** Bodies of all login attempts. */
  readonly logins: MockRequest["body"][] = [];
  isSealed = false;
  /** A rate limit quota: requests per second. */
  rateLimit: number = Infinity;
  readonly mounts = new Map<string, Mount>();
  /** Requests received, such as "PUT path". */
  readonly calls: string[] = [];
  #server: MockHttpServer | undefined;
  #nextId = 0;
  readonly #clock: Clock;
  #window = { second: 0, requests: 0 };

  /** Creates a mock without a listener; pass requests to `answer`. */
  constructor(clock: Clock) {
    this.#clock = clock;
    this.tokens = new TokenStore(clock);
    this.token = this.tokens.issue({ ttl: 3_600, maxTtl: Infinity, type: "service" });
  }

  /** Listens on loopback, with a frozen clock. */
  static async open(): Promise<MockVault> {
    const vault = new MockVault(new ManualClock());
    vault.#server = await MockHttpServer.open(vault.answer);
    return vault;
  }

  get url(): string {
    return this.#server?.url ?? "";
  }

  [Symbol.dispose](): void {
    this.#server?.[Symbol.dispose]();
  }

  readonly answer = async (request: MockRequest): Promise<MockReply> => {
    const path = request.path.replace(/^\/v1\//u, "");
    this.calls.push(`${request.method} ${path}`);
    if (this.isSealed) return refused(503, "Vault is sealed");
    if (/^\/|\/\//u.test(path)) return refused(400, "vault request paths must be canonical and not relative");
    if (request.method === "PUT" && path.endsWith("/"))
      return refused(400, "cannot write to a path ending in '/'");
    const second = Math.floor(this.#clock.monotonicMs() / 1_000);
    this.#window = { second, requests: this.#window.second === second ? this.#window.requests + 1 : 1 };
    if (this.#window.requests > this.rateLimit)
      return {
        ...refused(429, `request path "${path}": rate limit quota exceeded`),
        headers: { "retry-after": "1" },
      };
    if (/^auth\/\w+\/login/u.test(path)) return this.#logIn(path, request.body);
    const secret = request.header("x-vault-token");
    const lease = this.tokens.lookUp(secret);
    if (lease === undefined || this.denied.has(path)) return refused(403, "permission denied");
    if (path === "auth/token/lookup-self") return ok(lease);
    if (path !== "auth/token/renew-self") return this.#route(path, request);
    if (!lease.renewable) return refused(400, "batch tokens cannot be renewed");
    const auth = { client_token: secret, lease_duration: this.tokens.renew(secret), renewable: true };
    return { status: 200, body: { auth } };
  };

  /** Checks the credentials of AppRole only; tests of other methods inspect `logins`. */
  #logIn(path: string, body: MockRequest["body"]): MockReply {
    this.logins.push(body);
    if (path === "auth/approle/login" && (body["role_id"] !== "consul" || body["secret_id"] !== "s"))
      return refused(400, "invalid role or secret ID");
    const { ttl, type } = this.role;
    const auth = {
      client_token: this.tokens.issue(this.role),
      lease_duration: ttl,
      renewable: type === "service",
    };
    return { status: 200, body: { auth } };
  }

  #route(path: string, request: MockRequest): Promise<MockReply> | MockReply {
    if (path.startsWith("sys/mounts/")) return this.#mount(request.method, path.slice("sys/mounts/".length));
    const [name = ""] = [...this.mounts.keys()].filter((mount) => path.startsWith(mount));
    const mount = this.mounts.get(name);
    if (mount === undefined) return refused(404, `no handler for route "${path}"`);
    return this.#pki(mount, path.slice(name.length), request);
  }

  #mount(method: string, path: string): MockReply {
    if (path.endsWith("/tune")) return ok();
    if (method === "DELETE") this.mounts.delete(`${path}/`);
    else this.mounts.set(`${path}/`, { issuers: new Map(), default: "" });
    return { status: 204, body: "" };
  }

  async #pki(mount: Mount, path: string, { method, body }: MockRequest): Promise<MockReply> {
    const defaultIssuer = mount.issuers.get(mount.default);
    const text = (name: string): string => stringMember(body, name);
    switch (path) {
      case "ca/pem":
      case "ca_chain":
        return { status: 200, body: defaultIssuer?.certificate.trimEnd() ?? "" };
      case "root/generate/internal": {
        const { id, authority } = await this.#newKey(mount);
        mount.default = id;
        return ok({ certificate: authority.becomeRoot(text("common_name"), [text("uri_sans")]) });
      }
      case "intermediate/generate/internal": {
        const { id, authority } = await this.#newKey(mount);
        const names = { uris: [text("uri_sans")], dnsNames: [], ipAddresses: [], isAuthority: true };
        return ok({ csr: writeRequest(authority.key, names), key_id: id });
      }
      case "intermediate/set-signed": {
        const [id = "", authority] = [...mount.issuers].at(-1) ?? [];
        if (authority !== undefined) authority.certificate = text("certificate");
        return ok({ mapping: { [id]: id } });
      }
      case "config/issuers":
        if (method !== "GET") mount.default = text("default");
        return ok({ default: mount.default, default_follows_latest_issuer: false });
      case "config/auto-tidy":
        return refused(400, "tidy_expired_issuers is not known");
      case "root/sign-intermediate":
        return ok({ certificate: defaultIssuer?.sign(text("csr"), true) });
      case "root/sign-self-issued":
        return ok({ certificate: defaultIssuer?.crossSign(text("certificate")) });
      case "sign/leaf-cert":
        return ok({
          certificate: defaultIssuer?.sign(text("csr"), false).trimEnd(),
          issuing_ca: defaultIssuer?.certificate,
        });
      default:
        return this.#handleStored(mount, method, path);
    }
  }

  #handleStored(mount: Mount, method: string, path: string): MockReply {
    const [kind = "", id = ""] = path.split("/");
    if (kind === "roles") return ok();
    if (method === "GET") return ok({ key_id: id });
    if (kind === "key") mount.issuers.delete(id);
    return { status: 204, body: "" };
  }

  async #newKey(mount: Mount): Promise<{ readonly id: string; readonly authority: MockCa }> {
    this.#nextId += 1;
    const id = `key-${this.#nextId}`;
    const authority = await MockCa.make();
    mount.issuers.set(id, authority);
    return { id, authority };
  }
}

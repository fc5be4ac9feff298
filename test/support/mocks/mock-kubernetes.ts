/** Mock Kubernetes API server with TLS. Serves TokenReview and service accounts. */
import { testCertificates } from "../../../src/runtime/testing/certificates.ts";

export interface MockKubernetes extends Disposable {
  /** Auth method config that points to this server. */
  readonly config: { readonly Host: string; readonly CACert: string; readonly ServiceAccountJWT: string };
  /** Users by their tokens. */
  readonly users: Map<string, { readonly username: string; readonly uid: string }>;
  /** Annotations of service accounts, by `NAMESPACE/NAME`. */
  readonly accounts: Map<string, Readonly<Record<string, string>>>;
}

/** Returns a JWT-shaped token with a dummy signature. */
export function podToken(name: string): string {
  const encode = (text: string): string => Buffer.from(text).toString("base64url");
  return `${encode('{"alg":"RS256"}')}.${encode(JSON.stringify({ sub: name }))}.${encode("signature")}`;
}

export function startMockKubernetes(): MockKubernetes {
  const { authority, leaf } = testCertificates(["localhost"]);
  const ownToken = podToken("consul-server");
  const users: MockKubernetes["users"] = new Map();
  const accounts: MockKubernetes["accounts"] = new Map();
  const refuse = (code: number, message: string): Response =>
    Response.json({ kind: "Status", status: "Failure", code, message }, { status: code });

  const review = async (request: Request): Promise<Response> => {
    const requested = (await request.json()) as { kind: string; spec: { token: string } };
    const user = users.get(requested.spec.token);
    const status =
      user === undefined
        ? { authenticated: false, error: "invalid bearer token" }
        : { authenticated: true, user };
    return Response.json({ kind: requested.kind, status }, { status: 201 });
  };

  const server = Bun.serve({
    port: 0,
    hostname: "127.0.0.1",
    tls: leaf,
    fetch: (request) => {
      if (request.headers.get("authorization") !== `Bearer ${ownToken}`) return refuse(401, "Unauthorized");
      const { pathname } = new URL(request.url);
      if (pathname === "/apis/authentication.k8s.io/v1/tokenreviews" && request.method === "POST")
        return review(request);
      const [, namespace, name] =
        /^\/api\/v1\/namespaces\/([^/]+)\/serviceaccounts\/([^/]+)$/u.exec(pathname) ?? [];
      const annotations = accounts.get(`${namespace}/${name}`);
      if (annotations === undefined) return refuse(404, `serviceaccounts "${name}" not found`);
      return Response.json({ kind: "ServiceAccount", metadata: { namespace, name, annotations } });
    },
  });
  return {
    config: {
      Host: `https://localhost:${server.port}`,
      CACert: authority.cert,
      ServiceAccountJWT: ownToken,
    },
    users,
    accounts,
    [Symbol.dispose]: () => void server.stop(true),
  };
}

/** Mock of the Kubernetes API's route that creates Secrets in the namespace `infra`. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { run } from "./command.ts";

export interface SecretsApi extends Disposable {
  /** Decoded keys by Secret name. */
  readonly secrets: Map<string, Readonly<Record<string, string>>>;
  /** Files of a pod's service account. */
  readonly account: Readonly<Record<string, string>>;
  readonly env: Readonly<Record<string, string>>;
}

/** Listens on `address`, and keeps its certificate in `folder`. */
export async function serveSecrets(address: string, folder: string): Promise<SecretsApi> {
  const [certFile, keyFile] = [join(folder, "api.crt"), join(folder, "api.key")];
  const subject = ["-subj", "/CN=kubernetes", "-addext", `subjectAltName=IP:${address}`];
  const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", keyFile];
  await run("openssl", "req", "-x509", ...subject, ...key, "-out", certFile);
  const account = {
    "ca.crt": readFileSync(certFile, "utf8"),
    token: crypto.randomUUID(),
    namespace: "infra",
  };
  const secrets: SecretsApi["secrets"] = new Map();

  const create = async (request: Request): Promise<Response> => {
    if (request.headers.get("authorization") !== `Bearer ${account.token}`)
      return new Response("", { status: 401 });
    const { metadata, data } = (await request.json()) as {
      readonly metadata: { readonly name: string };
      readonly data: Readonly<Record<string, string>>;
    };
    if (secrets.has(metadata.name)) return Response.json({ reason: "AlreadyExists" }, { status: 409 });
    secrets.set(
      metadata.name,
      Object.fromEntries(Object.entries(data).map(([name, text]) => [name, atob(text)])),
    );
    return new Response("{}", { status: 201 });
  };
  const server = Bun.serve({
    hostname: address,
    port: 0,
    tls: { cert: account["ca.crt"], key: readFileSync(keyFile, "utf8") },
    routes: { "/api/v1/namespaces/infra/secrets": { POST: create } },
  });
  return {
    secrets,
    account,
    env: { KUBERNETES_SERVICE_HOST: address, KUBERNETES_SERVICE_PORT: String(server.port) },
    [Symbol.dispose]: () => void server.stop(true),
  };
}

/**
 * Finds the Kubernetes API and credentials, from a kubeconfig file or in-cluster.
 *
 * Sources: the Kubernetes documentation: "Organizing Cluster Access Using kubeconfig Files", kubeconfig (v1), client
 * authentication (v1), "Accessing the Kubernetes API from a Pod".
 */
import { fromBase64 } from "../../lib/bytes/base64.ts";
import { DecodeError, ProconsulError, withErrorPrefix } from "../../lib/errors.ts";
import { renderHostPort } from "../../lib/ip.ts";
import { at, listAt, textAt, tryParseJson } from "../../lib/text/json-path.ts";
import { basicAuthHeader, DiscoveryError, type CloudHost, type CloudTls } from "./host.ts";
import { loadKubeconfig, type Kubeconfig, type KubeconfigEntry } from "./kubeconfig.ts";

export interface ClusterAccess {
  /** Without a trailing slash. */
  readonly server: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly tls: CloudTls;
  readonly proxy: string;
}

/** Uses the named kubeconfig, else the user's, else the pod's service account. */
export async function findCluster(named: string, host: CloudHost): Promise<ClusterAccess> {
  const service = host.environment("KUBERNETES_SERVICE_HOST");
  try {
    return await currentContext(await loadKubeconfig(named, host), host);
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    if (service === "") {
      throw new DiscoveryError(
        `${error.message}; and the agent is not running in a pod (KUBERNETES_SERVICE_HOST is not set)`,
        {
          cause: error,
        },
      );
    }
    if (named !== "") {
      host.log.warn("kubeconfig is unusable: falling back to in-cluster configuration", {
        path: named,
        error: error.message,
      });
    }
  }
  return fromPod(renderHostPort(service, Number(host.environment("KUBERNETES_SERVICE_PORT") || "443")), host);
}

const podFolder = "/var/run/secrets/kubernetes.io/serviceaccount";

async function fromPod(address: string, host: CloudHost): Promise<ClusterAccess> {
  const [token, authority] = await Promise.all([
    host.readFile(`${podFolder}/token`),
    host.readFile(`${podFolder}/ca.crt`),
  ]);
  return { server: `https://${address}`, headers: bearer(token.trim()), tls: { authority }, proxy: "" };
}

function bearer(token: string): Readonly<Record<string, string>> {
  return token === "" ? {} : { Authorization: `Bearer ${token}` };
}

async function currentContext(config: Kubeconfig, host: CloudHost): Promise<ClusterAccess> {
  const context = config.entry("context", config.currentContext).value;
  const cluster = config.entry("cluster", textAt(context, "cluster"));
  const userName = textAt(context, "user");
  const user = userName === "" ? { ...cluster, value: {} } : config.entry("user", userName);
  const server = textAt(cluster.value, "server").replace(/\/+$/u, "");
  if (server === "") throw new DiscoveryError(`${cluster.path}: the cluster has no server`);
  const { headers, certificate, key } = await credentialsOf(user, cluster, host);
  return {
    server,
    headers,
    tls: {
      authority: await readPem(cluster, "certificate-authority", host),
      certificate,
      key,
      serverName: textAt(cluster.value, "tls-server-name"),
      skipsVerify: at(cluster.value, "insecure-skip-tls-verify") === true,
    },
    proxy: textAt(cluster.value, "proxy-url"),
  };
}

/** Resolves a path relative to the kubeconfig file that defines the entry. */
function resolvePath({ path }: KubeconfigEntry, file: string): string {
  return /^(?:[/\\]|[a-z]:)/iu.test(file) ? file : path.replace(/[^/\\]*$/u, "") + file;
}

/** Returns `NAME-data`, else the content of the file `NAME`, else "". */
async function readPem(entry: KubeconfigEntry, name: string, host: CloudHost): Promise<string> {
  const data = textAt(entry.value, `${name}-data`);
  if (data !== "") return textOfBase64(data, `${entry.path}: ${name}-data`);
  const file = textAt(entry.value, name);
  return file === "" ? "" : host.readFile(resolvePath(entry, file));
}

/** `fieldName` identifies the value in error messages. */
function textOfBase64(text: string, fieldName: string): string {
  return withErrorPrefix(fieldName, { from: DecodeError, to: DiscoveryError }, () =>
    new TextDecoder().decode(fromBase64(text)),
  );
}

interface Credentials {
  readonly headers: Readonly<Record<string, string>>;
  readonly certificate: string;
  readonly key: string;
}

async function credentialsOf(
  entry: KubeconfigEntry,
  cluster: KubeconfigEntry,
  host: CloudHost,
): Promise<Credentials> {
  const user = entry.value;
  const file = textAt(user, "tokenFile");
  const token = file === "" ? textAt(user, "token") : (await host.readFile(resolvePath(entry, file))).trim();
  const name = textAt(user, "username");
  const fromKubeconfig = {
    headers: token === "" && name !== "" ? basicAuthHeader(name, textAt(user, "password")) : bearer(token),
    certificate: await readPem(entry, "client-certificate", host),
    key: await readPem(entry, "client-key", host),
  };
  // As in client-go, static credentials win over the plugin.
  const hasOwn = token !== "" || name !== "" || fromKubeconfig.certificate !== "";
  return hasOwn || (at(user, "exec") ?? null) === null ? fromKubeconfig : fromProgram(entry, cluster, host);
}

/** Runs an exec credential plugin, as managed clusters use for short-lived tokens. */
async function fromProgram(
  user: KubeconfigEntry,
  cluster: KubeconfigEntry,
  host: CloudHost,
): Promise<Credentials> {
  const exec = at(user.value, "exec");
  const command = textAt(exec, "command");
  // A bare name is looked up in PATH.
  const argv = [
    /[/\\]/u.test(command) ? resolvePath(user, command) : command,
    ...listAt(exec, "args").map(String),
  ];
  const env = listAt(exec, "env").map((one) => [textAt(one, "name"), textAt(one, "value")] as const);

  const request = {
    apiVersion: textAt(exec, "apiVersion"),
    kind: "ExecCredential",
    spec: {
      interactive: false,
      ...(at(exec, "provideClusterInfo") === true ? { cluster: await clusterInfo(cluster, host) } : {}),
    },
  };

  const printed = await host.run({
    argv,
    env: { ...Object.fromEntries(env), KUBERNETES_EXEC_INFO: JSON.stringify(request) },
  });
  const status = at(tryParseJson(printed), "status");
  if (status === undefined) throw new DiscoveryError(`${argv[0]} returned no credentials`);

  return {
    headers: bearer(textAt(status, "token")),
    certificate: textAt(status, "clientCertificateData"),
    key: textAt(status, "clientKeyData"),
  };
}

/** Builds `spec.cluster` of an ExecCredential; absent members are `undefined`. */
async function clusterInfo(cluster: KubeconfigEntry, host: CloudHost): Promise<object> {
  const copied = ["server", "tls-server-name", "insecure-skip-tls-verify", "proxy-url"];
  const authority = await readPem(cluster, "certificate-authority", host);
  const extension = listAt(cluster.value, "extensions").find(
    (one) => textAt(one, "name") === "client.authentication.k8s.io/exec",
  );
  return {
    ...Object.fromEntries(copied.map((name) => [name, at(cluster.value, name)])),
    "certificate-authority-data": new TextEncoder().encode(authority).toBase64() || undefined,
    config: at(extension, "extension"),
  };
}

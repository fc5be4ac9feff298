/** A real Kubernetes control plane: etcd, the API server and the controller manager, and for nodes a scheduler. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePortRun } from "../../../tools/harness/free-ports.ts";
import { etcdProgram } from "../../../tools/harness/etcd-server.ts";
import { Daemon, eventually } from "../../../tools/harness/programs.ts";
import { run } from "./command.ts";

const startMs = 240_000;
const loopback = "127.0.0.1";

export class ControlPlane implements AsyncDisposable {
  readonly #folder = mkdtempSync(join(tmpdir(), "proconsul-kubernetes-"));
  readonly #adminToken = crypto.randomUUID();
  readonly #daemons: Daemon[] = [];
  url = "";
  /** The API server's self-signed certificate, in PEM. */
  certificate = "";
  /** Path of the administrator's kubeconfig. */
  kubeconfig = "";

  /**
   * Services get their addresses from 10.43.0.0/16, as on k3s. Nodes need an `address` other than loopback, which
   * also starts the scheduler and all controllers.
   */
  async start(address: string = loopback): Promise<void> {
    const hasNodes = address !== loopback;
    const port = await freePortRun(3);
    const [crt, key, tokens] = [this.#path("api.crt"), this.#path("api.key"), this.#path("tokens.csv")];
    const subject = ["-subj", "/CN=kubernetes", "-addext", `subjectAltName=IP:${address},IP:10.43.0.1`];
    await run(
      "openssl",
      "req",
      "-x509",
      ...subject,
      "-newkey",
      "rsa:2048",
      "-nodes",
      "-keyout",
      key,
      "-out",
      crt,
    );
    writeFileSync(tokens, `${this.#adminToken},admin,admin,system:masters\n`);
    this.url = `https://${address}:${port}`;
    this.certificate = readFileSync(crt, "utf8");
    this.kubeconfig = this.writeKubeconfig("admin", this.#adminToken);

    const etcdUrl = `http://127.0.0.1:${port + 1}`;
    this.#spawn(etcdProgram, {
      "data-dir": this.#path("etcd"),
      "listen-client-urls": etcdUrl,
      "advertise-client-urls": etcdUrl,
      "listen-peer-urls": `http://127.0.0.1:${port + 2}`,
    });
    const api = this.#spawn("kube-apiserver", {
      "etcd-servers": etcdUrl,
      "bind-address": address,
      "advertise-address": address,
      "secure-port": String(port),
      // The reconciler refuses a loopback address.
      "endpoint-reconciler-type": hasNodes ? "lease" : "none",
      "kubelet-preferred-address-types": "InternalIP",
      "kubelet-timeout": "60s",
      "tls-cert-file": crt,
      "tls-private-key-file": key,
      "token-auth-file": tokens,
      "authorization-mode": "RBAC",
      "service-cluster-ip-range": "10.43.0.0/16",
      "service-account-issuer": this.url,
      "service-account-key-file": key,
      "service-account-signing-key-file": key,
    });

    await eventually(
      () => this.request("GET /readyz"),
      ({ ok }) => ok,
      startMs,
    ).catch((cause: unknown) => {
      throw new Error(`the API server did not start:\n${api.output.slice(-2_000)}`, { cause });
    });
    this.#startControllers(hasNodes);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#daemons.map((daemon) => daemon[Symbol.asyncDispose]()));
    rmSync(this.#folder, { recursive: true, force: true });
  }

  /** Writes a kubeconfig for a bearer token, and returns its path. */
  writeKubeconfig(name: string, token: string): string {
    const cluster = { server: this.url, "certificate-authority-data": btoa(this.certificate) };
    const config = {
      apiVersion: "v1",
      kind: "Config",
      "current-context": name,
      clusters: [{ name, cluster }],
      users: [{ name, user: { token } }],
      contexts: [{ name, context: { cluster: name, user: name } }],
    };
    writeFileSync(this.#path(name), JSON.stringify(config), { mode: 0o600 });
    return this.#path(name);
  }

  /** Sends `METHOD PATH`, by default as the administrator. */
  request(line: string, body?: object, token: string = this.#adminToken): Promise<Response> {
    const [method = "", path = ""] = line.split(" ");
    const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    return fetch(this.url + path, {
      method,
      headers: { Authorization: `Bearer ${token}`, "Content-Type": type },
      body: body === undefined ? null : JSON.stringify(body),
      tls: { ca: this.certificate },
    });
  }

  /** Like `request`, but parses the response. Rejects for an error status. */
  async call<Reply = unknown>(line: string, body?: object): Promise<Reply> {
    const response = await this.request(line, body);
    if (!response.ok) throw new Error(`${line}: ${await response.text()}`);
    return (await response.json()) as Reply;
  }

  #startControllers(hasNodes: boolean): void {
    const common = { kubeconfig: this.kubeconfig, "secure-port": "0", "leader-elect": "false" };
    this.#spawn("kube-controller-manager", {
      ...common,
      controllers: hasNodes ? "*" : "serviceaccount,statefulset,job",
      "root-ca-file": this.#path("api.crt"),
      "flex-volume-plugin-dir": this.#path("plugins"),
      // An emulated node reports slowly.
      "node-monitor-grace-period": "30m",
    });
    if (hasNodes) this.#spawn("kube-scheduler", common);
  }

  #path(name: string): string {
    return join(this.#folder, name);
  }

  #spawn(program: string, flags: Readonly<Record<string, string>>): Daemon {
    if (Bun.which(program) === null) throw new Error(`${program} is not installed; see .ci/run`);
    const daemon = new Daemon("env", () => [
      // Collects garbage less often.
      "GOGC=400",
      program,
      ...Object.entries(flags).map(([name, value]) => `--${name}=${value}`),
    ]);
    this.#daemons.push(daemon);
    return daemon;
  }
}

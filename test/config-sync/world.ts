/** A server and a client agent with ACLs, and the CLI in this process. All requests go to the client agent. */
import { expect } from "bun:test";
import { generateKeyPairSync, sign } from "node:crypto";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { CliHost } from "../../src/cli/host.ts";
import { runCli } from "../../src/cli/run.ts";
import { configTools } from "../../src/main/config-tools.ts";
import { openCliHost } from "../../src/runtime/cli/host.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import { loopbackNetwork } from "../../tools/harness/test-network.ts";

export const rootToken = "6c1f0a52-83d4-4e0b-9a57-2b7d9e41c3f8";
/** Objects are written as JSON. */
export type Files = Readonly<Record<string, string | Uint8Array | object>>;

interface Outcome {
  readonly exit: number;
  /** Standard output and error. */
  readonly text: string;
}

export interface Token {
  readonly AccessorID: string;
  readonly SecretID: string;
}

const unused = (): Promise<never> => Promise.reject(new Error("no test needs this"));
export const host = openCliHost({
  agent: { loadHelp: unused, run: unused },
  config: configTools,
  planSalvage: unused,
  openStoppedServer: unused,
  loadClusterSetup: unused,
  loadSnapshotTools: unused,
});

export class World implements AsyncDisposable {
  readonly cluster = new Cluster(loopbackNetwork(4));
  url = "";

  startAgent(name: string, at: number, ...args: readonly string[]): ClusterAgent {
    const tokens = `initial_management = "${rootToken}" agent = "${rootToken}" replication = "${rootToken}"`;
    const settings = `primary_datacenter = "dc1" performance { raft_multiplier = 1 } connect { enabled = true }
      acl { enabled = true default_policy = "deny" tokens { ${tokens} } }`;
    return this.cluster.start({ name, host: at, args: [`-hcl=${settings}`, ...args] });
  }

  async start(): Promise<void> {
    const server = this.startAgent("server", 1, "-server", "-bootstrap");
    this.url = this.startAgent("client", 2, `-retry-join=${server.address}`).url;
    await this.untilAnswers("GET acl/token/self");
  }

  /** Starts only a server, which answers from no cache. */
  async startAlone(): Promise<void> {
    this.url = this.startAgent("server", 1, "-server", "-bootstrap").url;
    await this.untilAnswers("GET acl/token/self");
  }

  async untilAnswers(line: string): Promise<void> {
    const answers = (): Promise<boolean> =>
      this.call(line).then(
        () => true,
        () => false,
      );
    await until(line, answers);
  }

  /** `line` is like `PUT acl/policy`. Rejects unless the status is 200. */
  async call<T = Record<string, unknown>>(line: string, body?: object): Promise<T> {
    const [method = "", path] = line.split(" ");
    const reply = await fetch(`${this.url}/v1/${path}`, {
      method,
      headers: { "X-Consul-Token": rootToken },
      ...(body && { body: JSON.stringify(body) }),
    });
    const text = await reply.text();
    if (reply.status !== 200) throw new Error(`${line}: ${reply.status} ${text}`);
    return JSON.parse(text || "null") as T;
  }

  async tokenWith(Name: string, Rules: string): Promise<Token> {
    await this.call("PUT acl/policy", { Name, Rules });
    return this.call<Token>("PUT acl/token", { Policies: [{ Name }] });
  }

  folder(files: Files = {}): string {
    const folder = mkdtempSync(join(this.cluster.folder, "files-"));
    for (const [path, content] of Object.entries(files)) {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      const isRaw = typeof content === "string" || content instanceof Uint8Array;
      writeFileSync(join(folder, path), isRaw ? content : JSON.stringify(content, null, 2));
    }
    return folder;
  }

  async run(line: string | readonly string[], changes: Partial<CliHost> = {}): Promise<Outcome> {
    let text = "";
    const sink = { write: (data: string | Uint8Array) => void (text += Buffer.from(data).toString()) };
    const exit = await runCli(typeof line === "string" ? line.trim().split(/ +/u) : line, {
      ...host,
      env: { CONSUL_HTTP_ADDR: this.url, CONSUL_HTTP_TOKEN: rootToken },
      stdout: sink,
      stderr: sink,
      screenWidth: () => undefined,
      ...changes,
    });
    return { exit, text };
  }

  sync(files: Files, owner: string, flags = ""): Promise<Outcome> {
    return this.run(`config sync ${flags} ${this.folder(files)} ${owner}`);
  }

  /** Syncs, expects success, and returns the output. */
  async apply(files: Files, owner: string, flags = ""): Promise<string> {
    const { exit, text } = await this.sync(files, owner, flags);
    expect(exit, text).toBe(0);
    return text;
  }

  async export(flags = ""): Promise<{ readonly files: Record<string, string>; readonly text: string }> {
    const folder = this.folder();
    const { exit, text } = await this.run(`config export ${flags} ${folder}`);
    expect(exit, text).toBe(0);
    const paths = readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((path) =>
      /\.(?:hcl|json)$/u.test(path),
    );
    return {
      files: Object.fromEntries(paths.map((path) => [path, readFileSync(join(folder, path), "utf8")])),
      text,
    };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.cluster[Symbol.asyncDispose]();
  }
}

export const defaults = (Name: string, Protocol = "http"): object => ({
  Kind: "service-defaults",
  Name,
  Protocol,
});
export const intentions = (Name: string, ...Sources: readonly object[]): object => ({
  Kind: "service-intentions",
  Name,
  Sources,
});
export const noRules = "# No rules\n";
export const readRule = 'key_prefix "" { policy = "read" }\n';

const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
export const jwtMethod = {
  Name: "staff",
  Type: "jwt",
  Config: {
    JWTValidationPubKeys: [publicKey.export({ type: "spki", format: "pem" })],
    JWTSupportedAlgs: ["ES256"],
    ClaimMappings: { team: "team" },
  },
};

/** Returns a bearer token that `jwtMethod` accepts. */
export function signedJwt(): string {
  const claims = { sub: "ann", team: "ops", nbf: 1, exp: Math.floor(Date.now() / 1000) + 3600 };
  const text = [{ alg: "ES256" }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
    .join(".");
  return `${text}.${sign("sha256", Buffer.from(text), { key: privateKey, dsaEncoding: "ieee-p1363" }).toString("base64url")}`;
}

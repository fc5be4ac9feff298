/** A cluster for the examples: ACLs that deny by default, one server, and client agents that tests restart. */
import { rmSync } from "node:fs";
import { until } from "../../../src/runtime/testing/until.ts";
import { Cluster, type ClusterAgent } from "../../../tools/harness/cluster.ts";
import { outputs } from "../../../tools/harness/server-cluster.ts";
import { loopbackNetwork } from "../../../tools/harness/test-network.ts";
import { blocksOf } from "../../support/manual/steps.ts";
import { page } from "./shops.ts";

export const management = "3a5ebf6b-ca6f-1e4f-9f0d-f0a4c4b6e0c5";
export const policy = blocksOf(page).find(({ language }) => language === "hcl")?.text ?? "";
/** The token with the page's policy. */
export const shopToken = {
  AccessorID: "0f0c7a52-6a0e-4d0b-8f65-1d1f4a6c9b01",
  SecretID: "7d3b1c9e-52a4-4e77-9c1a-6b8e0f2d5a02",
};

export class Site implements AsyncDisposable {
  readonly #cluster = new Cluster(loopbackNetwork(3));
  readonly server = this.#start(1, ["-server", "-bootstrap"]);

  /** Waits for the server, and creates `shopToken`. */
  async createToken(): Promise<void> {
    await until("the management token exists", () => this.get("/v1/acl/token/self"), {
      explain: outputs([this.server]),
    });
    await this.put("/v1/acl/policy", { Name: "shop", Rules: policy });
    await this.put("/v1/acl/token", { ...shopToken, Policies: [{ Name: "shop" }] });
  }

  /** Starts a client agent on host 2 or 3. */
  startClient(host: number): ClusterAgent {
    return this.#start(host, [`-retry-join=${this.server.address}`, "-retry-interval=1s"]);
  }

  /** Starts an agent that has left with an empty data directory, as a new container has. */
  replaceClient(old: ClusterAgent): ClusterAgent {
    rmSync(old.dataDir, { recursive: true });
    return this.startClient(old.host);
  }

  /** Reads from the server with the management token. Throws unless the status is 200. */
  async get<T>(path: string): Promise<T> {
    return JSON.parse(await this.#send(path, {})) as T;
  }

  /** Writes to the server with the management token, and returns the response's body. */
  put(path: string, body: string | object): Promise<string> {
    return this.#send(path, { method: "PUT", body: typeof body === "string" ? body : JSON.stringify(body) });
  }

  /** Returns the sorted IDs of the instances of `shop`. */
  async instances(query: "" | "?passing"): Promise<readonly string[]> {
    const entries = await this.get<readonly { Service: { ID: string } }[]>(`/v1/health/service/shop${query}`);
    return entries.map(({ Service }) => Service.ID).toSorted();
  }

  async #send(path: string, init: RequestInit): Promise<string> {
    const { status, text } = await this.server.send(path, {
      ...init,
      headers: { "X-Consul-Token": management },
    });
    if (status !== 200) throw new Error(`${path} responded with ${status}: ${text}`);
    return text;
  }

  #start(host: number, args: readonly string[]): ClusterAgent {
    const tokens = `tokens { initial_management = "${management}" agent = "${management}" }`;
    const acl = `-hcl=acl { enabled = true default_policy = "deny" ${tokens} }`;
    return this.#cluster.start({ name: `n${host}`, host, args: [...args, acl] });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cluster[Symbol.asyncDispose]();
  }
}

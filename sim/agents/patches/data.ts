/** The lists and their readers' permissions. Each slot has a row in every list. */
import type { Rng } from "../../../src/lib/rng.ts";
import { managementSecret } from "../../cluster/host-config.ts";
import type { SimHost } from "../../cluster/host.ts";
import type { Context } from "../applications/context.ts";
import { pick } from "../scenario.ts";

export const headers = { "x-consul-token": managementSecret };
export const secrets = [1, 2, 3].map((at) => `5ec2e700-0000-4000-8000-00000000010${at}`);
/** All instances have these tags, which give each calm reader a query of its own. */
export const calmTags = ["blocking", "cached", "dns"];
const anonymousAccessor = "00000000-0000-0000-0000-000000000002";
/** The node `hub` has a service for each slot. */
const hubPaths = /hub|catalog\/services/u;

type Write = readonly [line: string, body?: object | string];

export class Data {
  readonly #context: Context;
  readonly #paths: readonly string[];
  readonly #rng: Rng;
  readonly #slots: readonly number[];
  readonly #policyIds: string[] = [];
  #version = 0;

  /** Fills only the lists that these paths read, and those of the nodes. */
  constructor(context: Context, paths: readonly string[]) {
    this.#paths = paths;
    this.#context = context;
    this.#rng = context.cluster.rng.fork("data");
    this.#slots = Array.from({ length: 70 + this.#rng.below(pick(this.#rng, [10, 10, 80])) }, (_, at) => at);
  }

  async create(host: SimHost): Promise<void> {
    const put = (path: string, body: object): Promise<{ readonly text: string }> =>
      this.#context.require(host, `PUT /v1/acl/${path}`, { headers, body });
    for (const [at, SecretID] of secrets.entries()) {
      const { ID } = JSON.parse((await put("policy", policy(at, at === 0 ? "none" : "1"))).text) as {
        ID: string;
      };
      this.#policyIds.push(ID);
      await put("token", { SecretID, Policies: [{ ID }] });
    }
    await put(`token/${anonymousAccessor}`, { Policies: [{ ID: pick(this.#rng, this.#policyIds) }] });
    await Promise.all(
      this.#slots.map(async (slot) => {
        for (const [line, body] of this.#additions(slot))
          await this.#context.require(host, line, { headers, body });
      }),
    );
  }

  /** Changes rows that the initial policies do not hide. */
  changeVisible(host: SimHost): Promise<void> {
    return this.#write(host, this.#additions(0));
  }

  change(host: SimHost): Promise<void> {
    const slot = pick(this.#rng, this.#slots);
    return this.#write(host, this.#rng.chance(1, 4) ? this.#removals(slot) : this.#additions(slot));
  }

  changePermissions(host: SimHost): Promise<void> {
    const at = this.#rng.below(secrets.length);
    const body = policy(at, pick(this.#rng, ["none", "none", "1", "2", "33", ""]));
    return this.#write(host, [[`PUT /v1/acl/policy/${this.#policyIds[at]}`, body]]);
  }

  /** Takes the lists below the threshold of shared checks or of patches, and back. */
  async shrinkAndGrow(host: SimHost): Promise<void> {
    const slots = this.#slots.slice(pick(this.#rng, [0, 10, 60]));
    await Promise.all(slots.map((slot) => this.#write(host, this.#removals(slot))));
    await this.#context.cluster.sleep(700);
    await Promise.all(slots.map((slot) => this.#write(host, this.#additions(slot))));
  }

  async #write(host: SimHost, writes: readonly Write[]): Promise<void> {
    for (const [line, body] of writes) {
      const { status } = await this.#context.send(host, line, { headers, body });
      if (status !== 200) return;
    }
  }

  #additions(slot: number): readonly Write[] {
    const [Node, version] = [`row-${slot}`, (this.#version += 1)];
    const color = this.#rng.chance(3, 4) ? "blue" : "green";
    const Status = this.#rng.chance(5, 6) ? "passing" : "critical";
    const instance = (ID: string): object => ({
      Service: { ID, Service: ID, Port: version, Tags: [color, ...calmTags] },
      Check: { CheckID: ID, Name: ID, ServiceID: ID, Status, Output: String(version) },
    });
    const Coord = { Vec: [version / 1_000, 0, 0, 0, 0, 0, 0, 0], Error: 1, Height: 0.001 };
    return [
      [
        "PUT /v1/catalog/register",
        { Node, Address: `192.0.2.${slot + 1}`, NodeMeta: { color }, ...instance("web") },
      ],
      ...this.#ifRead(hubPaths, [
        "PUT /v1/catalog/register",
        { Node: "hub", Address: "192.0.2.200", ...instance(Node) },
      ]),
      ...this.#ifRead(/^kv/u, [`PUT /v1/kv/${Node}`, this.#rng.chance(1, 8) ? "" : String(version)]),
      ...this.#ifRead(/^session/u, ["PUT /v1/session/create", { Node, NodeChecks: [] }]),
      ...this.#ifRead(/^coordinate/u, ["PUT /v1/coordinate/update", { Node, Coord }]),
    ];
  }

  #removals(slot: number): readonly Write[] {
    return [
      ["PUT /v1/catalog/deregister", { Node: `row-${slot}` }],
      ...this.#ifRead(hubPaths, ["PUT /v1/catalog/deregister", { Node: "hub", ServiceID: `row-${slot}` }]),
      ...this.#ifRead(/^kv/u, [`DELETE /v1/kv/row-${slot}`]),
    ];
  }

  #ifRead(pattern: RegExp, write: Write): readonly Write[] {
    return this.#paths.some((path) => pattern.test(path)) ? [write] : [];
  }
}

/** Hides the slots whose number starts with `hidden`. */
function policy(at: number, hidden: string): object {
  const rules = ["node", "service", "key", "session"].map(
    (kind) => `${kind}_prefix "" { policy = "read" }\n${kind}_prefix "row-${hidden}" { policy = "deny" }`,
  );
  return { Name: `reader-${at}`, Rules: rules.join("\n") };
}

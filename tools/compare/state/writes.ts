/**
 * Random writes of every kind that reaches the replicated state.
 *
 * Nothing here makes a server contact another host: there are no agent checks, no joins and no peering tokens to dial,
 * and auth methods and the CA keep settings that need no outside service.
 */
import { generateKeyPairSync } from "node:crypto";
import { Random } from "fast-check";
import { xorshift128plus } from "pure-rand/generator/xorshift128plus";
import type { Rng } from "../../../src/lib/rng.ts";
import type { JsonObject, JsonValue } from "../../../src/wire/schema/codec.ts";
import { configKinds } from "../../../src/wire/structs/config/entry.ts";
import { write as chainWrite } from "../discovery-chains/entries.ts";
import { randomChange } from "../intentions/random-entries.ts";
import { addedBindings, addedEntry, addedGrants, addedToService, sessionNames } from "./additions.ts";
import { recordedBodies } from "./recorded.ts";
import { bodySchema, isObject, jsonText, pools, Values } from "./values.ts";

export interface Write {
  readonly method: string;
  /** As the OpenAPI document names it. */
  readonly operation: string;
  readonly path: string;
  readonly body: string | undefined;
}

interface Plan {
  /** Value of the path parameter. */
  readonly at?: string;
  readonly query?: Readonly<Record<string, string | number>>;
  /** Starting point of the body, unless a recorded one is taken. */
  readonly body?: JsonValue;
  /** Fields that are never mutated. */
  readonly fixed?: JsonObject;
}

type Kind = readonly [weight: number, operation: string, plan: () => Plan];

const recorded = recordedBodies();
const publicKey = generateKeyPairSync("ec", { namedCurve: "P-256" }).publicKey.export({
  type: "spki",
  format: "pem",
});
const authMethod = { Type: "jwt", Config: { JWTValidationPubKeys: [publicKey] } };
/** A server that is killed must stay a member. */
const autopilot = { CleanupDeadServers: false };
const commonKinds = ["defaults", "resolver", "router", "splitter", "intentions"]
  .map((kind) => `service-${kind}`)
  .concat("terminating-gateway", "ingress-gateway");
const unknownId = "dddddddd-0000-4000-8000-000000000000";
const idsMax = 6;

export class Writes {
  readonly #values: Values;
  readonly #kinds: readonly Kind[];
  /** The latest server-assigned ids, by the first two segments of the path. */
  readonly #ids = new Map<string, readonly string[]>();
  /** The latest indexes seen in responses, for `cas`. */
  #indexes: readonly number[] = [];
  /** The latest versions of keys seen in responses, for reverts. */
  #versions: readonly NonNullable<Plan["query"]>[] = [{ key: "k", version: 1 }];

  constructor(rng: Rng) {
    this.#values = new Values(rng);
    const kinds = [...this.#catalogKinds(), ...this.#keyKinds(), ...this.#meshKinds(), ...this.#aclKinds()];
    this.#kinds = kinds.flatMap((kind) => Array.from({ length: kind[0] }, () => kind));
  }

  next(): Write {
    const values = this.#values;
    const [, operation, planned] = values.pick(this.#kinds);
    const [method = "", template = ""] = operation.split(" ");
    const { at = "", query = {}, body, fixed } = planned();
    const pairs = Object.entries(query).map(([name, value]) => `${name}=${escaped(String(value))}`);
    const path =
      template.replace(/\{.*\}/u, () => escaped(at)) + (pairs.length > 0 ? `?${pairs.join("&")}` : "");
    const schema = bodySchema(method, template);
    if (schema === undefined)
      return { method, operation, path, body: typeof body === "string" ? body : undefined };
    const samples = recorded.get(operation);
    let value = samples !== undefined && values.rng.chance(1, 5) ? values.pick(samples) : (body ?? {});
    for (let left = values.pick([0, 0, 1, 1, 2, 4]); left > 0; left -= 1)
      value = values.mutated(value, schema);
    if (fixed !== undefined) value = { ...(isObject(value) ? value : {}), ...fixed };
    return { method, operation, path, body: jsonText(value) };
  }

  /** Records the ids and indexes in a response, for later writes to refer to. */
  learn({ operation, path }: Write, response: string): void {
    const indexes = [...response.matchAll(/"ModifyIndex": ?(\d+)/gu)].map(([, digits]) => Number(digits));
    this.#indexes = [...indexes, ...this.#indexes].slice(0, idsMax);
    const versions = [...response.matchAll(/"Key": ?"([^"\\]+)"[^{}]*"ModifyIndex": ?(\d+)/gu)];
    const seen = versions.map(([, key = "", version = ""]) => ({ key, version }));
    this.#versions = [...seen, ...this.#versions].slice(0, idsMax);
    const id = /^\{\s*"(?:Accessor)?ID": ?"([\da-f-]{36})"/u.exec(response)?.[1];
    if (id === undefined || operation.includes("{")) return;
    const area = path.split("/").slice(2, 4).join("/");
    this.#ids.set(area, [id, ...(this.#ids.get(area) ?? [])].slice(0, idsMax));
  }

  #id(area: string): string {
    const id = this.#values.pick(this.#ids.get(area) ?? [unknownId]);
    return this.#values.rng.chance(1, 10) ? id.toUpperCase() : id;
  }

  #index(): number {
    return this.#values.pick([0, 0, 0, ...this.#indexes]);
  }

  #name(pool: keyof typeof pools): string {
    return this.#values.name(pools[pool]);
  }

  #node(): JsonObject {
    const values = this.#values;
    return {
      Node: this.#name("node"),
      ID: values.pick(pools.nodeId),
      Address: values.pick(["192.0.2.1", "192.0.2.2"]),
    };
  }

  #service(): JsonObject {
    const values = this.#values;
    const Service = this.#name("service");
    const proxy = { Kind: "connect-proxy", Proxy: { DestinationServiceName: this.#name("service") } };
    const gateway = { Kind: values.pick(["mesh-gateway", "terminating-gateway", "ingress-gateway"]) };
    const role = values.pick<JsonObject>([
      {},
      {},
      proxy,
      gateway,
      { Connect: { Native: true } },
      addedToService(values),
    ]);
    return { ID: values.pick([Service, Service, this.#name("service")]), Service, Port: 80, ...role };
  }

  #check(ServiceID: JsonValue = this.#name("service")): JsonObject {
    const Status = this.#values.pick(["passing", "passing", "passing", "critical"]);
    const Definition = { SessionName: this.#values.pick(["", "", "", ...sessionNames]) };
    return {
      CheckID: this.#name("check"),
      Status,
      ServiceID: this.#values.pick(["", ServiceID]),
      Definition,
    };
  }

  #txnOp(): JsonObject {
    const values = this.#values;
    const Verb = values.pick(["set", "set", "set", "cas", "cas", "delete", "delete-cas"]);
    const [Node, ModifyIndex] = [this.#name("node"), this.#index()];
    const onKey = values.pick([Verb, Verb, Verb, "lock", "unlock", "delete-tree", "get-or-empty"]);
    const Session = onKey.endsWith("lock") ? this.#id("session/create") : "";
    return values.pick<JsonObject>([
      { KV: { Verb: onKey, Key: this.#name("key"), Value: "YQ==", Index: ModifyIndex, Session } },
      { Node: { Verb, Node: { ...this.#node(), ModifyIndex } } },
      { Service: { Verb, Node, Service: { ...this.#service(), ModifyIndex } } },
      { Check: { Verb, Check: { ...this.#check(), Node, ModifyIndex } } },
    ]);
  }

  #catalogKinds(): readonly Kind[] {
    const values = this.#values;
    const registration = (): Plan => {
      const Service = values.pick([null, this.#service(), this.#service()]);
      const Checks = values.pick([null, [this.#check(Service?.["ID"] ?? "")]]);
      return { body: { ...this.#node(), SkipNodeUpdate: values.rng.chance(1, 2), Service, Checks } };
    };
    const removed = (): JsonObject => {
      const service = { ServiceID: this.#name("service") };
      return values.pick<JsonObject>([
        {},
        service,
        service,
        service,
        service,
        { CheckID: this.#name("check") },
      ]);
    };
    const query = (): JsonObject => ({
      Name: values.pick(["", this.#name("service")]),
      Session: values.pick(["", this.#id("session/create")]),
      Service: { Service: this.#name("service") },
      Template: { Type: values.pick(["", "", "name_prefix_match"]) },
    });
    const Coord = { Vec: [1, 2, 3, 4, 5, 6, 7, 0.5], Error: 1.5, Height: 1e-5 };
    return [
      [40, "PUT /v1/catalog/register", registration],
      [18, "PUT /v1/catalog/deregister", () => ({ body: { Node: this.#name("node"), ...removed() } })],
      [
        30,
        "PUT /v1/txn",
        () => ({ body: Array.from({ length: values.pick([1, 1, 2, 3]) }, () => this.#txnOp()) }),
      ],
      [1, "PUT /v1/coordinate/update", () => ({ body: { Node: this.#name("node"), Coord } })],
      [3, "POST /v1/query", () => ({ body: query() })],
      [2, "PUT /v1/query/{id}", () => ({ at: this.#id("query"), body: query() })],
      [3, "DELETE /v1/query/{id}", () => ({ at: this.#id("query") })],
      [1, "PUT /v1/operator/autopilot/configuration", () => ({ fixed: autopilot })],
      [
        1,
        "PUT /v1/operator/feature/{name}",
        () => ({ at: "consul-ai", body: { Enabled: values.rng.chance(1, 2) } }),
      ],
    ];
  }

  #keyKinds(): readonly Kind[] {
    const values = this.#values;
    const session = (): string => this.#id("session/create");
    const put = (): Plan => {
      const flags = values.pick(["1", "18446744073709551615"]);
      const queries = [{}, { flags }, { cas: this.#index() }, { acquire: session() }, { release: session() }];
      return {
        at: this.#name("key"),
        query: values.pick<Plan["query"] & {}>(queries),
        body: this.#name("key"),
      };
    };
    const removal = (): Plan => ({
      at: this.#name("key"),
      query: values.pick<Plan["query"] & {}>([{}, { recurse: "" }, { cas: this.#index() }]),
    });
    const rule = (): JsonObject => ({
      Prefix: this.#name("key"),
      MaxVersions: values.pick([0, 1, 10]),
      // A random age could pass between two comparisons.
      MaxAge: values.pick(["0s", "720h"]),
      MaxBytes: values.pick([0, 1000]),
    });
    const created = (): Plan => {
      const NodeChecks = values.pick([[], [this.#name("check")]]);
      const body = {
        Name: values.pick(sessionNames),
        Node: this.#name("node"),
        NodeChecks,
        Behavior: values.pick(["release", "delete"]),
      };
      // Short leases would end between two comparisons.
      return { body, fixed: { TTL: values.pick(["", "86400s"]), LockDelay: values.pick(["0s", "1ms"]) } };
    };
    return [
      [10, "PUT /v1/kv/{key}", put],
      [4, "DELETE /v1/kv/{key}", removal],
      [6, "PUT /v1/session/create", created],
      [2, "PUT /v1/session/destroy/{id}", () => ({ at: session() })],
      [3, "PUT /v1/kv-history/revert", () => ({ query: values.pick(this.#versions) })],
      [
        1,
        "PUT /v1/kv-history/purge",
        () => ({ query: { key: this.#name("key"), ...values.pick([{}, { recurse: "" }]) } }),
      ],
      [1, "PUT /v1/kv-history/limits", () => ({ body: { Rules: [rule()] } })],
    ];
  }

  #meshKinds(): readonly Kind[] {
    const values = this.#values;
    const entry = (): Plan => {
      const Name = this.#name("service");
      const makers: readonly (() => JsonValue | undefined)[] = [
        () => randomChange(values.rng)[2],
        () =>
          chainWrite.generate(new Random(xorshift128plus(values.rng.below(2 ** 31))), undefined).value.entry,
        () => ({ Kind: "terminating-gateway", Name, Services: [{ Name: this.#name("service") }] }),
        () => undefined,
      ];
      const body = values.pick(makers)() ?? { Kind: values.pick(configKinds), Name };
      return { body, query: values.rng.chance(1, 10) ? { cas: this.#index() } : {} };
    };
    const entryPath = (): string =>
      `${values.pick(values.pick([configKinds, commonKinds]))}/${values.name([...pools.service, "global", "mesh"])}`;
    const pair = (): Plan["query"] & {} => ({
      source: this.#name("service"),
      destination: this.#name("service"),
    });
    const intention = (): JsonObject => ({
      SourceName: this.#name("service"),
      DestinationName: this.#name("service"),
      Action: values.pick(["allow", "deny"]),
    });
    const ca = (): JsonObject => ({
      Provider: "consul",
      Config: { LeafCertTTL: values.pick(["72h", "96h"]), IntermediateCertTTL: "8760h" },
    });
    const PeerName = (): string => values.pick(["east", "west"]);
    return [
      [30, "PUT /v1/config", entry],
      [12, "PUT /v1/config", () => ({ body: addedEntry(values) })],
      [30, "DELETE /v1/config/{kind}/{name}", () => ({ at: entryPath() })],
      [3, "PUT /v1/connect/intentions/exact", () => ({ query: pair(), body: { Action: "allow" } })],
      [3, "DELETE /v1/connect/intentions/exact", () => ({ query: pair() })],
      [2, "POST /v1/connect/intentions", () => ({ body: intention() })],
      [
        2,
        "PUT /v1/connect/intentions/{id}",
        () => ({ at: this.#id("connect/intentions"), body: intention() }),
      ],
      [1, "DELETE /v1/connect/intentions/{id}", () => ({ at: this.#id("connect/intentions") })],
      [
        3,
        "PUT /v1/internal/service-virtual-ip",
        () => ({
          body: { Service: this.#name("service"), ManualVIPs: [values.pick(["192.0.2.1", "192.0.2.2"])] },
        }),
      ],
      [1, "PUT /v1/connect/ca/configuration", () => ({ fixed: ca() })],
      [1, "POST /v1/peering/token", () => ({ body: { PeerName: PeerName() } })],
      [1, "DELETE /v1/peering/{name}", () => ({ at: PeerName() })],
    ];
  }

  #aclKinds(): readonly Kind[] {
    const values = this.#values;
    const Name = (): string => this.#name("service");
    const links = (area: string): JsonValue => values.pick([[], [{ ID: this.#id(area) }]]);
    const maybe = (added: readonly JsonObject[]): JsonObject => values.pick([{}, {}, ...added]);
    const bodies: Readonly<Record<string, () => JsonObject>> = {
      policy: () => ({ Name: Name(), Rules: `key_prefix "${values.pick(pools.key)}" { policy = "read" }` }),
      role: () => ({ Name: Name(), Policies: links("acl/policy"), ...maybe([addedGrants(values)]) }),
      token: () => ({
        Policies: links("acl/policy"),
        Roles: links("acl/role"),
        ...maybe([addedGrants(values), { Name: Name() }]),
      }),
      "binding-rule": () => ({
        AuthMethod: Name(),
        BindType: "service",
        BindName: "a",
        ...maybe(addedBindings),
      }),
    };
    const kinds = Object.entries(bodies).flatMap(([kind, body]): Kind[] => {
      const path = `/v1/acl/${kind}/${kind === "token" ? "{accessor}" : "{id}"}`;
      const fixed = (): JsonObject => (kind === "token" ? { ExpirationTTL: values.pick([null, "12h"]) } : {});
      return [
        [2, `PUT /v1/acl/${kind}`, () => ({ body: body(), fixed: fixed() })],
        [2, `PUT ${path}`, () => ({ at: this.#id(`acl/${kind}`), body: body() })],
        [2, `DELETE ${path}`, () => ({ at: this.#id(`acl/${kind}`) })],
      ];
    });
    return [
      ...kinds,
      [1, "PUT /v1/acl/token/{accessor}/clone", () => ({ at: this.#id("acl/token") })],
      [
        1,
        "PUT /v1/acl/auth-method",
        () => ({ body: { Name: Name(), ...maybe([{ TokenNameFormat: "login" }]) }, fixed: authMethod }),
      ],
      [1, "PUT /v1/acl/auth-method/{name}", () => ({ at: Name(), fixed: authMethod })],
      [1, "DELETE /v1/acl/auth-method/{name}", () => ({ at: Name() })],
    ];
  }
}

function escaped(text: string): string {
  return encodeURIComponent(text.toWellFormed()).replaceAll("%2F", "/");
}

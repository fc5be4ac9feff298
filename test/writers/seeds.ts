/** Seeds of the CLI's and the library's rows. Each object has all its fields, and namesakes in the other scopes. */
import { Consul } from "../../src/sdk/client.ts";
import { scopes, type Json, type Scope } from "./federation.ts";
import { target, type Seed, type World } from "./rows.ts";

/** Sends a request in all four scopes, and returns the target's response. */
export async function everywhere(world: World, request: string, body?: unknown): Promise<Json> {
  return (await Promise.all(scopes.map((scope) => world.call(scope, request, body)))).at(-1);
}

/** As `everywhere`, for objects that dc1 replicates. */
export async function globally(world: World, request: string, body?: unknown): Promise<Json> {
  const inTarget = ({ datacenter }: Scope): boolean => datacenter === target.datacenter;
  return (await Promise.all(scopes.filter(inTarget).map((scope) => world.call(scope, request, body)))).at(-1);
}

/** Returns the version of `NAME/a` that had the value 1. */
export const keys: Seed = async (world) => {
  await world.call(target, "PUT /v1/kv-history/rule", { Prefix: "" });
  await everywhere(world, "PUT /v1/kv/NAME/a?flags=3", "1");
  const [{ ModifyIndex }] = await world.call(target, "GET /v1/kv/NAME/a");

  await everywhere(world, "PUT /v1/kv/NAME/a?flags=7&ttl=1h", "2");
  await everywhere(world, "PUT /v1/kv/NAME/ab", "sibling");
  return String(ModifyIndex);
};

export const queue: Seed = async (world) => {
  await everywhere(
    world,
    "PUT /v1/queue/settings/NAME/?max-attempts=1&max-stalls=4&backoff=2s&max-backoff=9s",
  );
  await everywhere(world, "PUT /v1/kv/NAME/?sequence", "1");
};

export const deadLetter: Seed = async (world) => {
  await queue(world);

  for (const { datacenter, namespace } of scopes) {
    await using consul = new Consul({ address: world.url(datacenter), token: world.token, namespace });
    const item = await consul.queue(`${world.name}/`).claim();
    await item.release({ reason: "broken" });
  }
};

const serviceFields = {
  Address: "192.0.2.1",
  Port: 80,
  Tags: ["blue"],
  Meta: { owner: "shop" },
  TaggedAddresses: { wan: { Address: "192.0.2.2", Port: 81 } },
  Weights: { Passing: 5, Warning: 2 },
  EnableTagOverride: true,
  Connect: { Native: true },
};

export const agentService: Seed = async (world) => {
  const Check = { TTL: "1h", Status: "passing", Notes: "heartbeat" };
  await everywhere(world, "PUT /v1/agent/service/register", { Name: "NAME", ...serviceFields, Check });
};

export const catalogService: Seed = async (world) => {
  const Service = { Service: "NAME", ...serviceFields };
  await everywhere(world, "PUT /v1/catalog/register", { Node: "NAME", Address: "192.0.2.1", Service });
};

export const leasedService: Seed = async (world) => {
  const Service = { Name: "NAME", Address: "192.0.2.1", Port: 80, Tags: ["blue"], Meta: { owner: "shop" } };
  await everywhere(world, "PUT /v1/lease/register", { Node: "NAME", Service, TTL: "1h" });
};

export const overriddenService: Seed = async (world) => {
  await catalogService(world);

  const instance = { node: world.name, id: world.name };
  for (const { datacenter, namespace } of scopes) {
    await using consul = new Consul({ address: world.url(datacenter), token: world.token, namespace });
    await consul.overrides.drain(instance, { reason: "repair", durationMs: 3_600_000, force: true });
    await consul.overrides.setWeight(instance, 3, { reason: "canary", durationMs: 3_600_000 });
  }
};

/** The source does not speak TLS, so the mirror copies nothing. */
export const mirror: Seed = async (world) => {
  await everywhere(world, "PUT /v1/mirror/NAME", {
    From: [world.url("dc1").replace("http", "https")],
    Prefix: "NAME-source/",
    TargetPrefix: "NAME/",
    Exclude: ["NAME-source/private/"],
    SourceNamespace: "team",
    Token: world.token,
    TLS: { ServerName: "source.example" },
    Delay: "1m",
    MaxDeletePercent: 30,
  });
};

export const pausedMirror: Seed = async (world) => {
  await mirror(world);
  await everywhere(world, "PUT /v1/mirror/NAME/pause");
};

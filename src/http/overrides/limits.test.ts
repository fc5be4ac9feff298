import { expect, test } from "bun:test";
import { sizeLimits } from "../../domain/size-limits.ts";
import { overrideLimits } from "../../domain/overrides/limits.ts";
import { overrides } from "../../state/overrides/table.ts";
import { HttpWorld } from "../testing/world.ts";

class World extends HttpWorld {
  async status(line: string, token?: string): Promise<number> {
    return (await this.send(line, "", token)).status;
  }

  async add(Node: string, service: object, query = ""): Promise<void> {
    const body = { Node, Address: "192.0.2.1", Service: { Service: "web", ...service } };
    expect((await this.send(`PUT catalog/register${query}`, body)).text).toBe("true");
  }
}

async function start(): Promise<World> {
  const world = new World();
  await world.add("n1", { ID: "a" });
  return world;
}

const writes = ["PUT override/drain?force", "PUT override/weight?weight=2"];
const ends = ["DELETE override/drain?", "DELETE override/weight?"];

test("an empty, repeated or unknown selector does not widen a write", async () => {
  const world = await start();
  for (const line of [...writes, ...ends]) {
    for (const part of ["node=", "service-id", "filter=", "id=b", "tag=v2", "peer=p", "node=n1&node=n2"]) {
      expect(await world.status(`${line}&service=web&${part}`), `${line} ${part}`).toBe(400);
    }
    expect(await world.status(`${line}&node=n1&service-id=a&service=`)).toBe(400);
    expect(await world.status(`${line}&service=web&filter=+`)).not.toBe(200);
    expect(await world.status(`${line.replace(/(\w+)\?/u, "node-$1/n1?")}&service=db`)).toBe(400);
  }
  expect(overrides.all(world.store)).toEqual([]);
  expect(await world.status("PUT override/drain?service=web&force&reason=&dc=&ns=&pretty")).toBe(200);
});

test("a duration never rounds to no end, and a weight is an integer", async () => {
  const world = await start();
  const line = "PUT override/weight?service=web&weight=";
  for (const rest of [
    "2&for=",
    "2&for=0s",
    "2&for=0.5ns",
    "2&for=9999999h",
    "1.5",
    "1e3",
    "-1",
    "9".repeat(15),
  ]) {
    expect(await world.status(line + rest), rest).toBe(400);
  }
  for (const duration of ["1ns", "1.5ms", "9223372036854775807ns"]) {
    expect(await world.status(`${line}2&for=${duration}`), duration).toBe(200);
    const { Time = 0, ExpiresAt = 0 } = overrides.all(world.store)[0]?.Weight ?? {};
    expect([Number.isSafeInteger(ExpiresAt), ExpiresAt > Time]).toEqual([true, true]);
  }
});

test("a hidden name in another case neither shows nor blocks a write", async () => {
  const world = await start();
  const token = 'service "WEB" { policy = "write" } node "N1" { policy = "write" }';
  expect(await world.status("PUT override/drain?service=WEB&force", token)).toBe(404);
  await world.add("n2", { ID: "b", Service: "WEB" });
  const reader = `${token} service "web" { policy = "read" }`;
  expect(await world.status("PUT override/drain?service=WEB&force", reader)).toBe(403);
  expect(await world.status("PUT override/drain?service=web&force")).toBe(200);
  expect(await world.status("DELETE override/drain?service=WEB", token)).toBe(200);
  expect(overrides.all(world.store)).toMatchObject([{ ServiceName: "web" }]);
  const { status, text } = await world.send("PUT override/node-drain/N1", "", token);
  expect([status, text.includes("n1")]).toEqual([403, false]);
});

test("long IDs do not make an unbounded log entry", async () => {
  const world = new World();
  const ID = "x".repeat(sizeLimits.serviceId.max);
  const count = overrideLimits.selectionBytes / ID.length;
  for (let at = 0; at < count; at += 1) {
    await world.add(`n${at}`, { ID });
    expect(await world.status(`PUT override/weight?service=web&weight=2&node=n${at}`)).toBe(200);
  }
  for (const line of ["PUT override/drain?service=web&force", "DELETE override/weight?service=web"]) {
    expect(await world.status(line)).toBe(400);
  }
  expect(await world.status("DELETE override/weight?service=web&node=n1")).toBe(200);
}, 60_000);

test("a drain that may select nothing counts toward the rate", async () => {
  const world = new World();
  await world.send("PUT namespace", { Name: "team", Quota: { RequestsPerSecond: 1 } });
  await world.add("n1", { ID: "a" }, "?ns=team");
  const line = "PUT override/drain?ns=team&node=n1&service-id=a&force";
  const statuses: number[] = [];
  for (const rest of ["&filter=Service.ID==b", "&service=db", "", ""]) {
    statuses.push(await world.status(line + rest));
  }
  expect(statuses).toEqual([429, 429, 200, 429]);
});

/** The registrations use up the rate, and the clock stands still. */
async function startExhausted(): Promise<World> {
  const world = new World();
  await world.send("PUT namespace", { Name: "team", Quota: { RequestsPerSecond: 2 } });
  for (const ID of ["a", "b"]) await world.add("n1", { ID }, "?ns=team");
  return world;
}

const teamDrain = "PUT override/drain?ns=team&node=n1&service-id=";

test("only the first lasting drain of a single instance is exempt from the rate", async () => {
  const world = await startExhausted();
  for (const [line, status] of [
    [`${teamDrain}a&for=59999ms`, 429],
    ["PUT override/drain?ns=team&service=web&force", 429],
    ["PUT override/weight?ns=team&node=n1&service-id=a&weight=2", 429],
    [`${teamDrain}a&for=1m`, 200],
    [`${teamDrain}a`, 429],
    ["DELETE override/drain?ns=team&node=n1&service-id=a", 429],
    [`${teamDrain}b`, 409],
    [`${teamDrain}b&force`, 200],
  ] as const) {
    expect(await world.status(line), line).toBe(status);
  }
});

test("simultaneous drains get one exemption for each instance", async () => {
  const world = await startExhausted();
  const drains = ["a", "a", "A", "b", "b"].map((id) => world.status(`${teamDrain}${id}&force`));
  expect(await Promise.all(drains)).toEqual([200, 429, 429, 200, 429]);
});

test("a denied drain does not take the exemption from a permitted one", async () => {
  const world = await startExhausted();
  const drains = ["read", "write"].map((policy) =>
    world.status(`${teamDrain}a`, `namespace "team" { service "web" { policy = "${policy}" } }`),
  );
  expect(await Promise.all(drains)).toEqual([429, 200]);
});

test("a drain needs force for the last instance that a minimum healthy share keeps", async () => {
  const world = await start();
  await world.add("n1", { ID: "b" });
  const Check = { Name: "disk", Status: "critical" };
  await world.send("PUT catalog/register", { Node: "n1", Address: "192.0.2.1", Check });
  await world.send("PUT health/floor/web", { MinHealthyPercent: 50 });
  const line = "PUT override/drain?service=web&node=n1";
  expect(await world.status(line)).toBe(409);
  expect(await world.status(`${line}&service-id=a`)).toBe(200);
  expect(await world.status(`${line}&service-id=b`)).toBe(409);
  await world.send("DELETE health/floor/web");
  expect(await world.status(`${line}&service-id=b`)).toBe(200);
});

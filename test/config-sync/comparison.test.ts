/** Differences that look small, and either matter or do not. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { defaults, readRule, World, type Files } from "./world.ts";

const world = new World();
beforeAll(() => world.start());
afterAll(() => world[Symbol.asyncDispose]());

test("an empty datacenter, which disables a policy everywhere, is drift", async () => {
  const files = { "policies/scoped.hcl": 'key "secret" { policy = "deny" }' };
  await world.apply(files, "lists");
  const policy = await world.call<{ ID: string }>("GET acl/policy/name/scoped");
  await world.call(`PUT acl/policy/${policy.ID}`, { ...policy, Datacenters: [""] });

  const { exit, text } = await world.sync(files, "lists", "-check");
  expect(text).toStartWith("update  acl-policy scoped (Datacenters[0])\n");
  expect(exit).toBe(2);
  await world.apply(files, "lists");
  await world.apply(files, "lists", "-check");
});

test("changes that refuse each other get no advice to just run again", async () => {
  const files = (protocol: string): Files => ({
    "config/a.json": defaults("main", protocol),
    "config/b.json": defaults("spare", protocol),
    "config/c.json": { Kind: "service-resolver", Name: "main", Failover: { "*": { Service: "spare" } } },
  });
  await world.apply(files("http"), "chain");

  const { exit, text } = await world.sync(files("grpc"), "chain");
  expect(text).toContain("applied 0 of 2 changes. Fix the causes below");
  expect(exit).toBe(1);
});

test("a policy or role keeps the case of its name, which Consul refuses to change", async () => {
  const files = (name: string, Description: string): Files => ({
    [`policies/${name}.hcl`]: readRule,
    [`policies/${name}.meta.json`]: { Description },
    [`roles/${name}.json`]: { Description },
  });
  await world.apply(files("Ops", "old"), "case");
  await world.apply(files("ops", "old"), "case", "-check");

  expect(await world.apply(files("ops", "new"), "case")).toContain("2 to update");
  for (const kind of ["policy", "role"]) {
    expect(await world.call(`GET acl/${kind}/name/ops`)).toMatchObject({
      Name: "Ops",
      Description: "new [managed-by: case]",
    });
  }
});

test("an empty meta file does not widen a policy to all datacenters", async () => {
  const files = (meta: string): Files => ({ "policies/far.hcl": readRule, "policies/far.meta.json": meta });
  await world.apply(files('{"Datacenters": ["dc2"]}'), "meta");

  const { exit, text } = await world.sync(files("\n"), "meta");
  expect(text).toContain("policies/far.meta.json:1: the file is empty");
  expect(exit).toBe(1);
  await world.apply(files("{}"), "meta");
});

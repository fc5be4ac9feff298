import { expect, test } from "bun:test";
import { must } from "../../lib/assert.ts";
import { Consul } from "../consul.ts";
import type { Exchange } from "../exchange.ts";
import { openOverrides } from "./overrides.ts";
import { rejection } from "../../lib/testing/rejection.ts";

test.each(["serviceId", "tag", "namespace"])("the target field %s is refused, not ignored", async (name) => {
  const overrides = openOverrides({} as Exchange);
  const target = { service: "web", [name]: "x" };
  const message = `unknown target field "${name}"`;
  expect(await rejection(overrides.drain(target))).toThrow(message);
  expect(await rejection(overrides.undrain(target))).toThrow(message);
  expect(await rejection(overrides.setWeight(target, 2))).toThrow(message);
  expect(await rejection(overrides.resetWeight(target))).toThrow(message);
});

test.each(["duration", "filter", "dc"])("the option %s is refused, not ignored", async (name) => {
  const overrides = openOverrides({} as Exchange);
  const target = { service: "web" };
  const options = { token: "t", [name]: "x" };
  const message = `unknown option "${name}"`;
  expect(await rejection(overrides.drain(target, options))).toThrow(message);
  expect(await rejection(overrides.undrain(target, options))).toThrow(message);
  expect(await rejection(overrides.setWeight(target, 2, options))).toThrow(message);
  expect(await rejection(overrides.resetWeight(target, options))).toThrow(message);
  expect(await rejection(overrides.list(target, options))).toThrow(message);
});

test("list refuses an unknown selector field", async () => {
  const selector = { node: "c1", name: "web" };
  expect(await rejection(openOverrides({} as Exchange).list(selector))).toThrow(
    'unknown selector field "name"',
  );
});

test("the fields of an instance do not narrow a service", async () => {
  const target = { service: "web", tags: ["v2"] };
  expect(await rejection(openOverrides({} as Exchange).drain(target))).toThrow('unknown target field "tags"');
});

test("a call on an instance reaches no namesake", async () => {
  const queries: string[] = [];
  const row = {
    Node: { Node: "n", Address: "a", Datacenter: "before-restore" },
    Service: { ID: "web", Address: "", Namespace: "staging" },
  };
  const fetch = (url: string): Promise<Response> => {
    if (url.includes("/v1/override")) queries.push(new URL(url).search);
    return Promise.resolve(Response.json([row]));
  };
  const consul = new Consul({ fetch, datacenter: "dc2" });
  const instance = must((await consul.instances("web"))[0], "an instance is listed");
  const imported = must((await consul.instances("web", { peer: "east" }))[0], "an instance is listed");
  const { overrides } = new Consul({ fetch, namespace: "other", datacenter: "dc1" });
  await overrides.setWeight(instance, 2);
  for (const method of ["drain", "undrain", "resetWeight", "list"] as const) {
    await overrides[method](instance);
    expect(await rejection(overrides[method](imported))).toThrow("the peer east");
    expect(await rejection(overrides[method](instance, { namespace: "default" }))).toThrow(
      "staging, not default",
    );
  }
  expect(queries).toHaveLength(5);
  for (const query of queries) expect(query).toMatch(/dc=dc2.*ns=staging/u);
  for (const datacenter of [undefined, "dc3"]) {
    const own = new Consul({ fetch });
    const [listed] = await own.instances("web", { datacenter });
    expect(listed?.datacenter).toBe(datacenter ?? "before-restore");
    await own.overrides.setWeight(must(listed, "an instance is listed"), 2);
    expect(new URLSearchParams(queries.at(-1)).get("dc")).toBe(datacenter ?? null);
  }
});

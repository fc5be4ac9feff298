import { expect, test } from "bun:test";
import { rootSecret } from "../../src/server/acl/testing/kit.ts";
import { catalogServices } from "../../src/wire/rpc/methods.ts";
import { World } from "./world.ts";

test("a moved instance wakes the list of services without a timer, and the list stays cached", async () => {
  const world = new World();
  await world.start();
  const register = (Port: number) => {
    const body = JSON.stringify({ Node: "n1", Address: "192.0.2.1", Service: { Service: "web", Port } });
    return world.send({ method: "PUT", path: "/v1/catalog/register", body });
  };
  const request = { ...catalogServices.request.zero, Datacenter: "dc1", Token: rootSecret };
  await register(1);
  const before = await world.server.call(catalogServices, request);

  const waiting = world.server.call(catalogServices, { ...request, MinQueryIndex: before.Index });
  await world.settle();
  await register(2);

  const after = await waiting;
  expect(after.Index).toBeGreaterThan(before.Index);
  expect(after.Services).toBe(before.Services);
  expect(after.Services).toEqual({ web: [] });
});

import { expect, test } from "bun:test";
import { drainCheckId } from "../../domain/overrides/drain-check.ts";
import { getService } from "../../state/catalog/tables.ts";
import { leaseCheckId } from "../../wire/external/marks.ts";
import { clientOf } from "../testing/in-process.ts";
import { LeaseWorld } from "../testing/lease-world.ts";

const path = "lease/update/far/web";

async function leased(): Promise<LeaseWorld> {
  const world = new LeaseWorld();
  const Service = { Name: "web", Tags: ["a"], Weights: { Passing: 3, Warning: 2 } };
  await world.put("lease/register", { Node: "far", TTL: "10s", Status: "warning", Output: "slow", Service });
  return world;
}

test("concurrent updates all apply, and keep the lease's health and expiry", async () => {
  const world = await leased();
  await world.clock.pass(9_000);
  const Tags = ["b", "c", "d", "e", "f"];
  await Promise.all(Tags.map((tag) => world.put(path, { AddTags: [tag], RemoveTags: ["a"] })));
  await world.put(path, { Weights: { Warning: 0 }, SetMeta: { k: "1" } });
  expect(getService(world.store, "far", "web")).toMatchObject({
    Tags,
    Meta: { k: "1" },
    Weights: { Passing: 3, Warning: 0 },
  });
  expect(world.check("far", leaseCheckId("web"))).toMatchObject({
    Status: "warning",
    Output: "slow",
    ServiceTags: Tags,
  });
  await world.clock.pass(5_000);
  expect(world.check("far", leaseCheckId("web"))?.Status).toBe("critical");
});

test("refuses invalid and unauthorized updates without a write", async () => {
  const world = await leased();
  const { lastIndex } = world;
  for (const body of [{ Port: 1 }, { Weights: { Pasing: 1 } }, { Weights: { Passing: 0 } }, { Tags: "a" }]) {
    expect(await world.put(path, body)).toStartWith("400");
  }
  expect(await world.put("lease/update/far/db", { Tags: [] })).toStartWith("404");
  expect(await world.put(path, { Tags: [] }, 'service "web" { policy = "read" }')).toStartWith("403");
  expect(world.lastIndex).toBe(lastIndex);
  expect(await world.put(path, { Tags: [] }, 'service "web" { policy = "write" }')).toContain('"Tags":[]');
});

test("says that an older server cannot update a lease", async () => {
  expect(await new LeaseWorld({ hasLeases: false }).put(path, {})).toStartWith(
    "501 Updating a lease requires",
  );
});

test("an update keeps a drain, and does not adopt an overridden weight", async () => {
  const world = await leased();
  const target = "node=far&service-id=web";
  const weights = (): unknown => getService(world.store, "far", "web")?.Weights;
  expect(await world.put(`override/weight?${target}&weight=1`)).toStartWith("200");
  expect(await world.put(`override/drain?${target}&force`)).toStartWith("200");
  expect(await world.put(path, { Tags: ["b"] })).toContain('"Weights":{"Passing":3,"Warning":2}');
  expect(world.check("far", drainCheckId("web"))).toMatchObject({ Status: "critical", ServiceTags: ["b"] });
  await world.put(path, { Weights: { Passing: 7 } });
  expect(weights()).toEqual({ Passing: 1, Warning: 1 });
  await clientOf(world.rpc)(`DELETE override/weight?${target}`, "", "");
  expect(weights()).toEqual({ Passing: 7, Warning: 2 });
});

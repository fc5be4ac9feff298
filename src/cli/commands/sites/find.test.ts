import { expect, test } from "bun:test";
import { StandInSites } from "../../../client/sites/testing/stand-in-sites.ts";
import { runSites } from "./testing/run-sites.ts";

function mixedSites(): StandInSites {
  const world = new StandInSites();
  world.add("ams", { services: { web: ["passing", "passing"] } });
  world.add("ber", { services: { db: ["passing"] } });
  world.add("cph", { filtered: /health/u });
  world.add("dub", { leader: "", services: { web: ["passing", "warning", "critical"] } });
  world.add("fra", { fault: "frozen" });
  world.add("gva", { services: { web: ["critical"] } });
  return world;
}

test("counts the instances at each site, and names what it could not see", async () => {
  const { exit, stdout, stderr } = await runSites(mixedSites(), "find web");
  expect(stdout).toMatchInlineSnapshot(`
    "Site  Status    Passing  Warning  Critical
    gva   critical  0        0        1
    dub   warning   1        1        1
    cph   unknown   0        0        0
    ams   passing   2        0        0

    "web" runs at 3 of 5 sites that answered, with 6 instances.
    "
  `);
  expect(stderr).toMatchInlineSnapshot(`
    "Warning: ACLs may hide instances from the token at: cph
    Warning: the counts may be outdated at sites without a leader: dub
    1 site did not answer:
      fra: timed out
    "
  `);
  expect(exit).toBe(1);
});

test("a site that has never had a leader is named with that cause", async () => {
  const world = new StandInSites();
  world.add("new", { leader: "", intercept: (target) => (target.includes("health") ? "hang" : undefined) });
  expect((await runSites(world, "find web")).stderr).toContain("new: no leader, and a stale read timed out");
});

test("JSON also lists the sites without the service", async () => {
  const { exit, stdout } = await runSites(mixedSites(), "find -format=json -site=ams,ber web");
  expect(JSON.parse(stdout)).toMatchObject({
    Sites: [
      { Site: "ams", Status: "passing", Passing: 2 },
      { Site: "ber", Status: "absent", Passing: 0 },
    ],
    Failed: [],
  });
  expect(exit).toBe(0);
});

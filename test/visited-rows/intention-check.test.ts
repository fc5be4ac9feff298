/** The check of a connection reads only its destination's entries, and must find what a search by source finds. */
import { expect, test } from "bun:test";
import { qualify } from "../../src/domain/qualified-name.ts";
import { completeWork, type MaybeSliced } from "../../src/lib/async/sliced-work.ts";
import { seededRng } from "../../src/lib/rng.ts";
import { intentionMatches } from "../../src/mesh/intentions/decide.ts";
import { collectMatches, collectMatchesTo } from "../../src/server/mesh/config/intention-reads.ts";
import type { Intention } from "../../src/wire/structs/intention.ts";
import { World } from "../wake-ups/world.ts";

test("both find the same intentions in the same order, after random writes", async () => {
  const [world, rng] = [new World(), seededRng(1)];
  const pick = <T>(...items: readonly T[]): T => items[rng.below(items.length)] as T;
  const put = (path: string, body: object): Promise<unknown> =>
    world.send({ method: "PUT", path: `/v1/${path}`, body: JSON.stringify(body) });
  await world.start();
  await put("namespace", { Name: "team" });

  const names = ["a", "A", "b", "*"];
  const source = (Name: string): object => ({
    Name,
    Action: pick("allow", "deny"),
    ...pick({}, {}, { Peer: "east" }, { Namespace: "team" }, Name === "*" ? { Namespace: "*" } : {}),
  });
  const all = ["", "team"].flatMap((namespace) => names.map((name) => qualify(namespace, name)));
  let foundCount = 0;
  for (let round = 0; round < 120; round += 1) {
    const [Name, Namespace] = [pick(...names), pick("default", "default", "team", "*")];
    const Sources = names.filter(() => rng.chance(1, 2)).map(source);
    const Destination = pick(null, { Addresses: ["192.0.2.1"], Port: 80 });
    await pick(
      () => put("config", { Kind: "service-intentions", Name, Namespace, Sources }),
      () => put("config", { Kind: "service-defaults", Name, Namespace, Destination }),
      () =>
        put("catalog/register", { Node: "n", Address: "192.0.2.2", Service: { ID: "one", Service: Name } }),
    )();

    for (const from of all) {
      const bySource = completeWork(collectMatches(world.context.store, { side: "source", name: from }));
      for (const name of all) {
        const matching = (found: MaybeSliced<readonly Intention[]>): readonly Intention[] =>
          completeWork(found).filter((one) => intentionMatches(one, "destination", { name }));
        const found = matching(collectMatchesTo(world.context.store, from, name));
        expect(found).toEqual(matching(bySource));
        foundCount += found.length;
      }
    }
  }
  expect(foundCount).toBeGreaterThan(1000);
});

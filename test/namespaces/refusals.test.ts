/**
 * A refusal shows nothing of a namespace in which the token has no permission.
 *
 * Each request goes to two servers. One has the namespace's rows and the other lacks them, and both must refuse alike.
 * The tokens are those that the dispatcher lets through to an endpoint: of the default namespace, or with a permission
 * of the whole cluster.
 */
import { expect, test } from "bun:test";
import type { Answer, Sender } from "../wake-ups/world.ts";
import { nameOf, readsOf, writesOf, type Neighbors } from "./neighbors.ts";
import { crossWrites, fill, labelOf, prefixRules, startShared } from "./two-teams.ts";
import { removals } from "./writes.ts";

const nodeRules = 'node_prefix "own" { policy = "write" }';

const strangers = {
  anonymous: () => Promise.resolve(""),
  "a team of default": (world: Neighbors) => world.tokenWith("team", prefixRules),
  "a team that writes nodes": (world: Neighbors) => world.tokenWithDefaults("blue", nodeRules),
  "a team that writes the mesh": (world: Neighbors) => world.tokenWithDefaults("blue", 'mesh = "write"'),
};

/** The token may write these, so their validation may depend on rows. */
const meshWrites = /^PUT (?:internal\/service-virtual-ip|config \{"Kind":"(?:[a-z]+-gateway|http-route)")/u;

/** IDs of tokens are unique in the cluster, and a team's own entries may refer to any service. */
const sharedWrites = /^PUT (?:acl\/token \{"AccessorID"|config \{"Kind":"service-(?:router|splitter)")/u;

test.each([
  ["anonymous", "red", "missing"],
  ["a team of default", "red", "empty"],
  ["a team that writes nodes", "red", "empty"],
  ["a team that writes nodes", "default", "empty"],
  ["a team that writes the mesh", "red", "empty"],
] as const)(
  "%s is refused in %s as if that were %s",
  async (stranger, namespace, state) => {
    const [full, bare] = [await startShared(), await startShared()];
    const token = await strangers[stranger](full);
    await strangers[stranger](bare);
    if (state === "empty" && namespace !== "default")
      await bare.apply(["PUT namespace", { Name: namespace }], "");
    const ids = await full.open(namespace);
    await fill(full, ids, namespace);
    bare.learnFrom(full);

    const leaks: string[] = [];
    let refusalCount = 0;
    const compare = async (name: string, send: (world: Neighbors) => Promise<Answer>): Promise<void> => {
      const [found, missing] = [await send(full), await send(bare)];
      if (found.status === 200 && missing.status === 200) return;
      refusalCount += 1;
      if (found.status !== missing.status || found.text !== missing.text)
        leaks.push(`${name}: ${found.status} ${found.text} / ${missing.status} ${missing.text}`);
    };

    const sender: Sender = { token, namespace };
    for (const read of readsOf(ids).map((one) => ({ ...one, sender })))
      await compare(nameOf(read), (world) => world.send(read));
    for (const write of [...crossWrites(ids, namespace), ...writesOf(ids, namespace), ...removals(ids)]) {
      const label = labelOf(write);
      if (stranger === "a team that writes the mesh" && meshWrites.test(label)) continue;
      await compare(label, (world) => world.write(write, sender));
      // An ID or a field of the body can reach the namespace from the token's own.
      if (stranger.includes("writes") && !sharedWrites.test(label))
        await compare(`${label} at home`, (world) => world.write(write, { token, namespace: "" }));
    }
    expect(leaks.join("\n")).toBe("");
    expect(refusalCount).toBeGreaterThan(300);
  },
  120_000,
);

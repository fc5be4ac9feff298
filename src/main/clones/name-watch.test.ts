import { expect, test } from "bun:test";
import { addressOf, quickSwim, startNode, untilStatus } from "../../../test/support/gossip-nodes.ts";
import type { GossipNode } from "../../gossip/node/gossip-node.ts";
import { silentLog } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import type { Member } from "../../ports/members.ts";
import { until } from "../../runtime/testing/until.ts";
import { findNameOwner, NameWatch } from "./name-watch.ts";

/** Port 0 stands for a list without the name. */
const at = (port: number): Member =>
  ({ name: port === 0 ? "db" : "web", address: "127.0.0.1", port }) as Member;

function watch(lan: GossipNode, clock: ManualClock) {
  const calls: string[] = [];
  const agent = {
    suspendSync: (isSuspended: boolean) => void calls.push(isSuspended ? "suspend" : "resume"),
    serverUp: () => void calls.push("sync"),
  };
  return Object.assign(new NameWatch({ lan, agent, clock, log: silentLog }), { calls });
}

test.each<[number[], string | undefined]>([
  [[], undefined],
  [[1, 2, 2], "127.0.0.1:2"],
  [[1, 1, 2], undefined],
  [[2, 1], undefined],
  [[2, 0, 0], undefined],
  [[1, 2, 3], undefined],
])("with the name at the ports %j, its other owner is %p", (ports, owner) => {
  const lists = ports.map((port) => [at(port)]);
  expect(findNameOwner(at(1), lists)).toBe(owner);
});

test("the loser suspends its writes while the winner lives, and the winner syncs", async () => {
  const clock = new ManualClock();
  // A busy machine must cause no false failure.
  const swim = { ...quickSwim, probeIntervalMs: 60_000 };
  await using peer = await startNode("peer", { options: { swim } });
  await using original = await startNode("web", { options: { swim } });
  await using clone = await startNode("web", { options: { swim, resolveNameConflicts: true } });
  using winner = watch(original, clock);
  using loser = watch(clone, clock);
  const passUntil = (calls: readonly string[], call: string): Promise<unknown> =>
    until(call, async () => {
      await clock.pass(10_000);
      return calls.includes(call);
    });
  await original.join([addressOf(peer)], true);
  await untilStatus(peer, "web", "alive");
  await clone.join([addressOf(peer)], true);
  await passUntil(loser.calls, "suspend");
  await passUntil(winner.calls, "sync");
  expect(winner.calls).not.toContain("suspend");
  expect(loser.calls).not.toContain("resume");
  await original.leave();
  await passUntil(loser.calls, "resume");
}, 60_000);

test("silence keeps the verdict, and a poll that ends after the disposal has no effect", async () => {
  const clock = new ManualClock();
  const last = Promise.withResolvers<Member[][]>();
  const replies = [[[at(2)]], [], [[at(2)]], last.promise];
  const lan = {
    onNameVote: () => undefined,
    onShutdown: (lost: () => void) => clock.after(1, lost),
    localMember: () => at(1),
    servers: () => [],
    members: () => [],
    readMemberLists: async () => replies.shift(),
  };
  const loser = watch(lan as unknown as GossipNode, clock);
  while (replies.length > 0) await clock.pass(10_000);
  loser[Symbol.dispose]();
  last.resolve([[]]);
  await clock.pass(1);
  expect(loser.calls).toEqual(["suspend"]);
});

/** SWIM and Serf together: a gossip pool must converge, with and without packet loss. */
import { describe, expect, test } from "bun:test";
import { testSeed } from "../support/seed.ts";
import { seededRng } from "../../src/lib/rng.ts";
import { GossipStack, type StackNode } from "../support/gossip-stack.ts";

const utf8 = new TextEncoder();

/** Returns each member's status as `node` sees it. */
function view(node: StackNode): Readonly<Record<string, string>> {
  const seen = node.serf.members().map(({ name, status }) => [name, status] as const);
  return Object.fromEntries(seen.toSorted(([a], [b]) => (a < b ? -1 : 1)));
}

function up(stack: GossipStack): readonly StackNode[] {
  return stack.nodes.filter(({ isDown }) => !isDown);
}

/** Returns the number of distinct views among the running nodes, and the first view. */
function agreed(stack: GossipStack): {
  readonly views: number;
  readonly view: Readonly<Record<string, string>>;
} {
  const views = up(stack).map(view);
  return { views: new Set(views.map((one) => JSON.stringify(one))).size, view: views[0] ?? {} };
}

function startPool(seed: number, arrivePercent: number, count: number): GossipStack {
  const stack = new GossipStack(seededRng(seed), arrivePercent);
  const first = stack.start("n00");
  for (let at = 1; at < count; at += 1) stack.join(stack.start(`n${String(at).padStart(2, "0")}`), first);
  stack.pass(20_000);
  return stack;
}

/** From ten nodes on, the retransmit limit is high enough for gossip alone to reach every node. */
const size = 10;
const cases = [
  { seed: testSeed, arrivePercent: 100 },
  { seed: testSeed, arrivePercent: 80 },
];

describe.each(cases)(
  `a pool of ${size}, seed $seed, $arrivePercent % of packets arrive`,
  ({ seed, arrivePercent }) => {
    test("answers queries, and converges on joins, events, tags, a leave, a failure, a force-leave and a rejoin", () => {
      const stack = startPool(seed, arrivePercent, size);
      const all = Object.fromEntries(stack.nodes.map(({ name }) => [name, "alive"]));
      expect(agreed(stack)).toEqual({ views: 1, view: all });
      const [requester, leaver, victim, teller, tagged] = stack.nodes;
      if (!requester || !leaver || !victim || !teller || !tagged) throw new Error("too few nodes");

      const query = { queryId: 1, name: "q", payload: utf8.encode("?"), ack: true, relayFactor: 3 };
      stack.act(requester, (serf) => void serf.query(query));
      stack.pass(10_000);
      // Packet loss can make the query miss a node; responses are sent redundantly.
      const least = arrivePercent === 100 ? size : size - 2;
      expect(new Set(requester.answers).size).toBe(requester.answers.length);
      expect(requester.answers.length).toBeGreaterThanOrEqual(least);
      expect(requester.acks.length).toBeGreaterThanOrEqual(least);

      for (let count = 0; count < 20; count += 1) {
        const node = stack.nodes[count % stack.nodes.length] ?? requester;
        stack.act(node, (serf) => void serf.userEvent(`e${count}`, utf8.encode("payload")));
        stack.pass(300);
      }
      stack.act(tagged, (serf) => void serf.setTags({ role: "node", color: "red" }));
      // Gossip reaches nearly all nodes; push/pull every 30 s reaches the rest.
      stack.pass(90_000);
      for (const { events, serf } of stack.nodes) {
        const names = events.map((one) => one.split("@")[0]);
        expect(names).toHaveLength(20);
        expect(new Set(names).size).toBe(20);
        expect(serf.member(tagged.name)?.tags["color"]).toBe("red");
      }

      stack.act(leaver, (serf) => void serf.beginLeave());
      stack.pass(12_000);
      expect(leaver.hasLeft).toBe(true);
      stack.kill(victim);
      stack.pass(90_000);
      expect(agreed(stack)).toEqual({
        views: 1,
        view: { ...all, [leaver.name]: "left", [victim.name]: "failed" },
      });
      // With packet loss, SWIM's dead message can arrive before the leave intent.
      if (arrivePercent === 100)
        for (const { members } of up(stack)) expect(members).not.toContain(`failed ${leaver.name}`);

      stack.act(teller, (serf) => serf.forceLeave({ requestId: 1, node: victim.name, prune: false }));
      stack.pass(120_000);
      expect(agreed(stack).view[victim.name]).toBe("left");
      expect(agreed(stack).views).toBe(1);
      const returned = stack.start(victim.name, victim);
      stack.join(returned, requester);
      stack.pass(120_000);
      const { [leaver.name]: _, ...present } = all;
      // A new node never learns of members that left earlier.
      for (const node of up(stack))
        expect(view(node)).toEqual(node === returned ? present : { ...present, [leaver.name]: "left" });
      expect(stack.problems()).toEqual([]);
    });
  },
);

test("the same seed gives the same run", () => {
  const runs = [1, 2].map(() => {
    const stack = startPool(9, 85, 6);
    return stack.nodes.map(({ members, serf }) => ({ members, coordinate: serf.coordinate() }));
  });
  expect(runs[0]).toEqual(runs[1]);
});

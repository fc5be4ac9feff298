import { expect, test } from "bun:test";
import type { Member } from "../../ports/members.ts";
import { voteFrom } from "../../raft/core/testing/cluster.ts";
import { MemoryNetwork } from "../../raft/node/transport/memory-transport.ts";
import { InstantConsensus, testPool } from "../../server/testing/kit.ts";
import { StateStore } from "../../state/store/store.ts";
import { entryFromJson } from "../../wire/structs/config/from-json.ts";
import { electsEarly, withOlderCandidates } from "./older-candidates.ts";
import { proposeConfigEntry } from "../../fsm/mesh/config-commands.ts";
import { stateMachine } from "../../fsm/state-machine.ts";

const [self] = testPool.members() as [Member];
const current: Member = { ...self, name: "other", tags: { ...self.tags, id: "other" } };
const { ft_proconsul: _, ...consulTags } = current.tags;
const consul: Member = { ...current, tags: consulTags };

/** Returns what a candidate with `peerCount` servers receives from a core that votes provisionally. */
async function voteFor(candidate: Member, peerCount: number, store = new StateStore()): Promise<unknown> {
  const network = new MemoryNetwork();
  const cluster = {
    transport: network.connect("a:1"),
    pool: { ...testPool, members: () => [self, candidate] },
    membershipOf: async () => ({ leader: "", peers: Array.from({ length: peerCount }, String) }),
  };
  const message = { kind: "requestVoteResponse", header: {}, term: 3, granted: false, provisional: true };
  const reply = async () => ({ kind: "response", message }) as never;
  using _serving = withOlderCandidates(cluster, store, "dc1").serve({ request: reply, snapshot: reply });
  const to = { id: "a", address: "a:1", lane: "control", timeoutMs: 60_000 };
  return await network.connect("b:1").send(to as never, voteFrom({ term: 3, from: "other", last: [9, 2] }));
}

test("a provisional vote becomes a grant only for an older candidate among two voters", async () => {
  expect(await voteFor(consul, 2)).toMatchObject({ message: { granted: true } });
  expect(await voteFor(consul, 3)).toMatchObject({ message: { granted: false } });
  expect(await voteFor(current, 2)).toMatchObject({ message: { granted: false, provisional: true } });
});

test.each<[string, readonly Member[], boolean]>([
  ["this release", [current], true],
  ["a failed server of this release", [{ ...current, status: "failed" }], true],
  ["1.0.0-rc.4", [{ ...current, tags: { ...current.tags, ft_proconsul: "15" } }], false],
  ["Consul", [consul], false],
  ["Consul under a new name", [current, { ...consul, name: "renamed" }], false],
  ["unknown to gossip", [], false],
])("early elections beside a voter that is %s", (_name, others, wanted) => {
  const nonvoter = { ...consul, name: "replica", tags: { ...consulTags, id: "replica" } };
  const pool = { ...testPool, members: () => [self, nonvoter, ...others] };
  expect(electsEarly({ pool }, [self.tags["id"]!, "other"])).toBe(wanted);
});

test("a candidate that would lose a stored field gets no vote", async () => {
  const store = new StateStore();
  const Entry = entryFromJson({ Kind: "mesh", ValidateClusters: true });
  await proposeConfigEntry(new InstantConsensus(stateMachine(store)), {
    Datacenter: "dc1",
    Entry,
    Op: "upsert",
    Token: "",
  });
  expect(await voteFor(consul, 2, store)).toMatchObject({
    remoteError: expect.stringContaining("ValidateClusters"),
  });
  expect(await voteFor(current, 2, store)).toMatchObject({ kind: "response" });
});

/** Runs the consensus contract on Raft, in simulated time. */
import { TestCluster, until, type Member } from "../../src/raft/node/testing/kit.ts";
import { consensusContract, type ContractServer } from "../support/consensus-contract.ts";

consensusContract(async () => {
  const cluster = new TestCluster(3, {
    raft: { trailingLogs: 2 },
    settings: { snapshotIntervalMs: 100, snapshotThreshold: 10 },
  });
  await cluster.start();
  const view = ({ id, address, node, machine }: Member): ContractServer => ({
    id,
    address,
    node: node!,
    machine,
  });
  const servers = cluster.members.map(view);
  return {
    servers,
    add: async () => {
      const member = cluster.add("n4");
      await cluster.open(member);
      servers.push(view(member));
      return servers.at(-1)!;
    },
    restart: async () => {
      for (const { node } of servers) await node.close();
      for (const member of cluster.members) await cluster.open(member);
      servers.splice(0, servers.length, ...cluster.members.map(view));
    },
    isolate: ({ address }) => cluster.network.cut(address),
    heal: () => {
      for (const { address } of servers) cluster.network.heal(address);
    },
    spend: (ms) => cluster.clock.spend(ms),
    until: (condition) => until(cluster.clock, condition),
    settled: (promise) => cluster.settled(promise),
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  };
});

/** The features. "N" in a name stands for the size of the input. */
import { forEachConcurrently, transact } from "../support/http-client.ts";
import { connectProxy } from "./connect-proxy.ts";
import type { Feature, Side } from "./side.ts";

function each(add: (side: Side, at: number) => Promise<unknown>): Feature["prepare"] {
  return (side, count) => forEachConcurrently({ count, concurrency: 32 }, (at) => add(side, at));
}

function inTransactions(operationsOf: (at: number) => readonly object[]): Feature["prepare"] {
  return ({ server }, count) => transact(server.http, count, operationsOf);
}

function command(line: string): Feature["measure"] {
  return async (side) => (await side.runCommand(line)).costs;
}

const addIntentions = each(({ server }, at) => {
  const Sources = [{ Name: `service-${at + 1}`, Action: "allow" }];
  return server.http.put("/v1/config", { Kind: "service-intentions", Name: `service-${at}`, Sources });
});

const addResolvers = each(({ server }, at) =>
  server.http.put("/v1/config", { Kind: "service-resolver", Name: `service-${at}`, ConnectTimeout: "3s" }),
);

const Value = Buffer.alloc(100, "v").toString("base64");
const addKeys = inTransactions((at) => [{ KV: { Verb: "set", Key: `tree/${at % 100}/${at}`, Value } }]);

const addInstances = inTransactions((at) => {
  const Node = `node-${at}`;
  const Service = { Service: `service-${at}`, Port: 80, Tags: ["blue"] };
  return [
    { Node: { Verb: "set", Node: { Node, Address: `198.18.${at >> 8}.${at & 255}` } } },
    { Service: { Verb: "set", Node, Service: { ...Service, ID: Service.Service } } },
  ];
});

export const features: readonly Feature[] = [
  {
    name: "config write beside N services",
    size: 500,
    prepare: async (side, size) => {
      // In the other order, each write would validate all earlier ones.
      await addResolvers(side, size);
      await addIntentions(side, size);
    },
    measure: async (side) => {
      const write = (at: number): Promise<unknown> =>
        side.client.http.put("/v1/config", { Kind: "service-defaults", Name: "web", Meta: { at: `${at}` } });
      return { "CPU ms": await side.cpuMsEach(10, write) };
    },
  },
  connectProxy,
  {
    name: "kv export of N keys",
    size: 50_000,
    prepare: addKeys,
    measure: async (side) => {
      const { costs, peakMib } = await side.runCommand("kv export tree/");
      return { ...costs, "Peak MiB of the command": peakMib };
    },
  },
  { name: "intention list of N", size: 500, prepare: addIntentions, measure: command("intention list") },
  {
    name: "acl token list of N",
    size: 500,
    prepare: each(({ server }, at) =>
      server.http.put("/v1/acl/token", { ServiceIdentities: [{ ServiceName: `service-${at}` }] }),
    ),
    measure: command("acl token list"),
  },
  {
    name: "catalog nodes -detailed of N",
    size: 1_000,
    prepare: addInstances,
    measure: command("catalog nodes -detailed"),
  },
];

import { describe, expect, test } from "bun:test";
import { KeyringOperationRequest } from "../../wire/structs/gossip.ts";
import { otherDatacenters } from "./other-datacenters.ts";
import { server } from "./testing/wan-server.ts";

const members = [
  server("a", "dc1"),
  server("b", "dc3"),
  server("c", "dc2", "failed"),
  server("d", "dc2"),
  server("e", "dc4", "failed"),
  server("f", "dc5", "left"),
];

function others(): { others: ReturnType<typeof otherDatacenters>; called: string[] } {
  const called: string[] = [];
  const made = otherDatacenters({
    wan: { members: () => members },
    ownDatacenter: "dc1",
    datacenters: {
      rpc: (datacenter) => ({
        call: async (method) => {
          called.push(`${method.name} in ${datacenter}`);
          return method.reply.zero;
        },
      }),
    },
  });
  return { others: made, called };
}

describe("other datacenters", () => {
  test("are those with servers that have not left", () => {
    expect(others().others.names()).toEqual(["dc2", "dc3", "dc4"]);
  });

  test("receive keyring operations", async () => {
    const { others: made, called } = others();
    await made.keyringOperation("dc2", KeyringOperationRequest.make({ Datacenter: "dc2" }));
    expect(called).toEqual(["Internal.KeyringOperation in dc2"]);
  });
});

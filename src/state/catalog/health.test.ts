import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { completeWork } from "../../lib/async/sliced-work.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { Node } from "../../wire/structs/catalog.ts";
import { StateStore } from "../store/store.ts";
import { ensureNode } from "../testing/at-once.ts";
import { instancesAtAddress } from "./reads.ts";
import { ensureService } from "./services.ts";
import { listInstances } from "./testing/instances.ts";

test("a lookup by address equals a scan of all instances", async () => {
  const addresses = ["", "a", "A", "a\u0000n", "b"];
  const address = fc.constantFrom(...addresses);
  const name = fc.constantFrom("n", "m", "o");
  await fc.assert(
    fc.property(fc.array(fc.tuple(name, address, name, address)), (registrations) => {
      const store = new StateStore();
      for (const [at, [node, nodeAddress, ID, Address]] of registrations.entries()) {
        ensureNode(store, at + 1, Node.make({ Node: node, Address: nodeAddress }));
        ensureService(store, at + 1, node, NodeService.make({ ID, Service: "web", Address }));
      }
      for (const wanted of addresses.slice(1)) {
        expect(completeWork(instancesAtAddress(store, wanted))).toEqual(
          listInstances(store).filter(({ node, row }) => (row.Address || node.Address) === wanted),
        );
      }
    }),
  );
});

import { expect, test } from "bun:test";
import { ServiceNode } from "../../definitions/service-node.ts";
import { NodeService } from "../../definitions/service.ts";
import { checkKey as externalCheckKey } from "../../external/assignment.ts";
import { CheckServiceNode, HealthCheck, Node } from "../../structs/catalog.ts";
import { instanceId } from "../../summaries/healthy.ts";
import { checkKey, instanceKey, serviceNodeKey } from "./row-keys.ts";

function keysOf(node: string, ID: string): readonly string[] {
  const check = HealthCheck.make({ Node: node, CheckID: ID });
  const instance = CheckServiceNode.make({
    Node: Node.make({ Node: node }),
    Service: NodeService.make({ ID }),
  });
  const row = ServiceNode.make({ Node: node, ServiceID: ID });
  return [
    checkKey(check),
    externalCheckKey(check),
    instanceKey(instance),
    instanceId(instance),
    serviceNodeKey(row),
  ];
}

test("a NUL in a node's name does not give a row the key of another node's row", () => {
  const others = keysOf("a", "b\0c");
  expect(keysOf("a\0b", "c").filter((key) => others.includes(key))).toEqual([]);
});

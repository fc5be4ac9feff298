import { describe, expect, test } from "bun:test";
import * as codes from "../../domain/errors/codes.ts";
import { settled } from "../../lib/testing/manual-clock.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { getCheck } from "../../state/catalog/tables.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { namespaceWrite } from "../../wire/namespaces/methods.ts";
import { Namespace, NamespaceWriteRequest } from "../../wire/namespaces/structs.ts";
import type { RpcMethod, UpdateSequence } from "../../wire/rpc/method.ts";
import { catalogDeregister, catalogRegister } from "../../wire/rpc/methods.ts";
import { inNamespace } from "../../wire/rpc/namespaces.ts";
import { DeregisterRequest, HealthCheck, RegisterRequest } from "../../wire/structs/catalog.ts";
import { RulesWorld } from "../testing/rules.ts";
import { UpdateOrder } from "./update-order.ts";

const superseded = codes.supersededUpdate.text;
const at = (Run: number, Number: number, Sender = "agent"): UpdateSequence => ({ Sender, Run, Number });

describe.each(["", "team"])("in the namespace %p", (namespace) => {
  const numbered = <Q, R>(method: RpcMethod<Q, R>, sequence: UpdateSequence): RpcMethod<Q, R> => ({
    ...inNamespace(method, namespace),
    sequence,
  });

  async function leader() {
    const world = new RulesWorld();
    const { server, store } = world;
    await settled();
    await world.register({ Node: "n1" });
    await server.call(
      namespaceWrite,
      NamespaceWriteRequest.make({ Namespace: Namespace.make({ Name: "team" }) }),
    );
    return {
      register: (sequence: UpdateSequence, check: Partial<HealthCheck>, Token = "") =>
        server.call(
          numbered(catalogRegister, sequence),
          RegisterRequest.make({
            Node: "n1",
            SkipNodeUpdate: true,
            Service: NodeService.make({ Service: "web" }),
            Check: HealthCheck.make({ CheckID: "c", ServiceID: "web", Status: "passing", ...check }),
            Token,
          }),
        ),
      deregister: (sequence: UpdateSequence) =>
        server.call(
          numbered(catalogDeregister, sequence),
          DeregisterRequest.make({ Node: "n1", ServiceID: "web" }),
        ),
      check: () => getCheck(store.in(namespace), "n1", "c"),
    };
  }

  test("the leader refuses an update after a later one, of the same run or the next", async () => {
    const { register, deregister, check } = await leader();
    await register(at(1, 5), { Status: "warning" });
    await register(at(1, 5), { Status: "critical" });
    expect(await rejection(register(at(1, 4), {}))).toThrow(superseded);
    expect(await rejection(deregister(at(1, 4)))).toThrow(superseded);
    expect(check()?.Status).toBe("critical");
    await deregister(at(2, 0));
    expect(await rejection(register(at(1, 9), {}))).toThrow(superseded);
    expect(check()).toBeUndefined();
  });

  test("the second command of an update does not follow a later update", async () => {
    const { register, check } = await leader();
    await register(at(1, 0), { Interval: "1s" });
    // The log ignores a change of only the interval, so the leader stores it with a second command.
    const overtaken = rejection(register(at(1, 0), { Interval: "2s" }));
    await register(at(1, 1), { Interval: "1s" });
    expect(await overtaken).toThrow(superseded);
    expect(check()?.Interval).toBe("1s");
  });

  test("neither another sender nor a denied request blocks an agent", async () => {
    const { register, check } = await leader();
    await register(at(99, 0, "other"), {});
    expect(await rejection(register(at(99, 0), {}, 'node "n1" { policy = "read" }'))).toThrow(
      "Permission denied",
    );
    await register(at(1, 0), { Status: "critical" });
    expect(check()?.Status).toBe("critical");
  });
});

test("forgets the sender that has been silent longest, and refuses a long ID", () => {
  const order = new UpdateOrder(2);
  for (const sender of ["a", "b", "a", "c"]) order.admit(at(2, 0, sender));
  expect(() => order.admit(at(1, 0, "a"))).toThrow(superseded);
  expect(() => order.admit(at(1, 0, "b"))).not.toThrow();
  expect(() => order.admit(at(1, 0, "x".repeat(37)))).toThrow("Invalid sender ID");
});

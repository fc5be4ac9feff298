import { describe, expect, test } from "bun:test";
import * as codes from "../../domain/errors/codes.ts";
import { settled } from "../../lib/testing/manual-clock.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { getCheck } from "../../state/catalog/tables.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { namespaceWrite } from "../../wire/namespaces/methods.ts";
import { Namespace, NamespaceWriteRequest } from "../../wire/namespaces/structs.ts";
import { catalogDeregister, catalogFailCheck, catalogRegister } from "../../wire/rpc/methods.ts";
import { inNamespace } from "../../wire/rpc/namespaces.ts";
import {
  DeregisterRequest,
  FailCheckRequest,
  HealthCheck,
  RegisterRequest,
} from "../../wire/structs/catalog.ts";
import { RulesWorld } from "../testing/rules.ts";

const ids = { Node: "n1", CheckID: "c", ServiceID: "web", ServiceName: "web" };

async function leader(namespace: string) {
  const world = new RulesWorld();
  const { server, store, consensus } = world;
  await settled();
  await world.register({ Node: "n1", Check: HealthCheck.make({ CheckID: "serfHealth", Status: "passing" }) });
  await server.call(
    namespaceWrite,
    NamespaceWriteRequest.make({ Namespace: Namespace.make({ Name: "team" }) }),
  );
  const register = (Notes: string) =>
    server.call(
      inNamespace(catalogRegister, namespace),
      RegisterRequest.make({
        Node: "n1",
        SkipNodeUpdate: true,
        Service: NodeService.make({ Service: "web" }),
        Check: HealthCheck.make({ ...ids, Status: "passing", Interval: "1s", Notes }),
      }),
    );
  await register("first");
  return {
    register,
    deregister: () =>
      server.call(
        inNamespace(catalogDeregister, namespace),
        DeregisterRequest.make({ Node: "n1", CheckID: "c" }),
      ),
    fail: (given: Partial<FailCheckRequest> = {}, Run = 1) =>
      server.call(
        { ...inNamespace(catalogFailCheck, namespace), sequence: { Sender: "agent", Run, Number: 0 } },
        FailCheckRequest.make({
          ...ids,
          Status: "critical",
          Output: "down",
          Token: 'node "n1" { policy = "write" }',
          ...given,
        }),
      ),
    check: () => getCheck(store.in(namespace), "n1", "c"),
    index: () => consensus.status().lastIndex,
    /** Commits `write` just ahead of the next proposal. */
    overtake: (write: () => Promise<unknown>) => {
      const propose = consensus.propose.bind(consensus);
      consensus.propose = async (command) => {
        consensus.propose = propose;
        await write();
        return propose(command);
      };
    },
  };
}

describe.each(["", "team"])("in the namespace %p", (namespace) => {
  test("a report changes only status and output, and never for the better", async () => {
    const { fail, check, index } = await leader(namespace);
    const before = check();
    for (const result of [
      { Status: "warning", Output: "slow" },
      { Status: "critical", Output: "slow" },
      { Status: "critical", Output: "down" },
    ]) {
      await fail(result);
      expect<unknown>(check()).toEqual({ ...before, ...result, ModifyIndex: index() });
    }
    const last = index();
    await fail();
    await fail({ Status: "warning" });
    for (const Status of ["passing", ""]) expect(await rejection(fail({ Status }))).toThrow("must be");
    expect(index()).toBe(last);
  });

  test("a report needs the node's token, and a stored check of the same service", async () => {
    const { fail, index } = await leader(namespace);
    const before = index();
    for (const Node of ["n2", "N1"]) {
      expect(await rejection(fail({ Node: "N1", Token: `node "${Node}" { policy = "write" }` }))).toThrow(
        "Permission denied",
      );
    }
    for (const other of [
      { CheckID: "new" },
      { ServiceID: "" },
      { ServiceName: "db" },
      { CheckID: "serfHealth", ServiceID: "" },
    ]) {
      await fail(other);
    }
    expect(index()).toBe(before);
  });

  test("a report undoes neither a concurrent write nor a removal", async () => {
    const { fail, check, overtake, register, deregister } = await leader(namespace);
    overtake(() => register("second"));
    await fail();
    expect(check()).toMatchObject({ Status: "critical", Notes: "second" });
    overtake(deregister);
    await fail({ Output: "gone" });
    expect(check()).toBeUndefined();
  });

  test("an abandoned report does not follow a later update", async () => {
    const { fail } = await leader(namespace);
    await fail({ Status: "warning" }, 2);
    expect(await rejection(fail())).toThrow(codes.supersededUpdate.text);
  });
});

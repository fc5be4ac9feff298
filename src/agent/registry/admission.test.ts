import { expect, test } from "bun:test";
import * as codes from "../../domain/errors/codes.ts";
import { ServiceDefinition } from "../../wire/definitions/service.ts";
import { RpcError, type RpcMethod } from "../../wire/rpc/method.ts";
import type { RegisterRequest } from "../../wire/structs/catalog.ts";
import { addService, FakeCatalog, testAgent } from "../testing/kit.ts";
import { qualifiedId } from "../../domain/qualified-name.ts";

class FullCatalog extends FakeCatalog {
  isFull = false;
  refusalCount = 0;

  override call<Q, R>(method: RpcMethod<Q, R>, request: Q): Promise<R> {
    if (!this.isFull || !(request as RegisterRequest).Service?.Namespace) return super.call(method, request);
    this.refusalCount += 1;
    return Promise.reject(new RpcError(codes.quotaExceeded.text));
  }
}

test("a refused service shows its error, and holds up no full sync", async () => {
  const catalog = new FullCatalog();
  const { agent, clock } = testAgent({ catalog });
  await agent.start();
  await addService({ agent }, "pay");
  const options = { token: "", namespace: "shop", replaceExistingChecks: false };
  await agent.registrar.registerService(ServiceDefinition.make({ Name: "cart" }), options);
  catalog.isFull = true;
  catalog.services.delete("cart");
  await clock.pass(60_000);
  expect(agent.state.syncErrorOf(qualifiedId("shop", "cart"))).toBe(codes.quotaExceeded.text);
  catalog.services.delete("pay");
  for (let Port = 1; Port <= 4; Port += 1) {
    await addService({ agent }, { Name: "web", Port });
    await clock.pass(5000);
  }
  expect([catalog.services.has("pay"), catalog.refusalCount]).toEqual([true, 2]);
  catalog.isFull = false;
  await clock.pass(15_000);
  expect([catalog.services.has("cart"), agent.state.syncErrorOf(qualifiedId("shop", "cart"))]).toEqual([
    true,
    "",
  ]);
  await agent.stop();
});

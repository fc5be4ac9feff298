import { expect, test } from "bun:test";
import { mayOnly } from "../acl/testing/kit.ts";
import { StateStore } from "../state/store/store.ts";
import { RpcError } from "../wire/rpc/method.ts";
import { kvsGet } from "../wire/rpc/methods.ts";
import { loginEndpoints } from "./acl/login.ts";
import { aclRecordEndpoints } from "./acl/record.ts";
import { endpoint, type AnyEndpoint, type ServerContext } from "./context.ts";
import { gossipEndpoints } from "./endpoints/gossip.ts";
import { leaseEndpoints } from "./leases/endpoints.ts";
import { serverEndpoints } from "./server-endpoints.ts";
import { untimedSlicer } from "../lib/scheduling/scheduler.ts";

const methods = [serverEndpoints, loginEndpoints, gossipEndpoints, leaseEndpoints, aclRecordEndpoints]
  .flatMap((create) => create({} as never))
  .map(({ method }) => method);

/** Calls an endpoint without any permission, and returns its error's message or "served". */
function outcomeOf(called: AnyEndpoint, fields: object): Promise<string> {
  const caller = {
    authorizer: mayOnly(() => false),
    signal: undefined,
    job: untimedSlicer(),
    scope: new StateStore(),
  };
  const request = { ...(called.method.request.zero as object), ...fields };
  return called.handle({} as ServerContext, request as never, caller).then(
    () => "served",
    (error: Error) => error.message,
  );
}

test("each endpoint has declared checks, or one reason for having none", () => {
  const unclear = methods.filter(
    ({ access: { requires = [], checks = [], open, custom } }) =>
      [requires.length + checks.length, open, custom?.reason].filter(Boolean).length !== 1,
  );
  expect(unclear.map(({ name }) => name)).toEqual([]);
});

test("at most one endpoint in ten has custom authorization", () => {
  const custom = methods.filter(({ access }) => access.custom !== undefined);
  expect(custom.length).toBeLessThanOrEqual(methods.length / 10);
});

test.each(methods.filter(({ access }) => access.requires !== undefined))(
  "$name denies before its handler runs",
  async (method) => {
    const guarded = endpoint({ method, handle: () => Promise.resolve() });
    expect(await outcomeOf(guarded, { TokenIDType: "accessor" })).toContain("lacks permission");
  },
);

test("forwarding precedes validation, which precedes the denial", async () => {
  const reply = Promise.resolve(kvsGet.reply.zero);
  const guarded = endpoint({
    method: kvsGet,
    forward: (_server, { Datacenter }) => (Datacenter === "primary" ? reply : undefined),
    validate: (_server, { Key }) => {
      if (Key === "") throw new RpcError("missing key");
    },
    handle: () => reply,
  });
  expect(await outcomeOf(guarded, { Datacenter: "primary" })).toBe("served");
  expect(await outcomeOf(guarded, {})).toBe("missing key");
  expect(await outcomeOf(guarded, { Key: "a" })).toEndWith(`lacks permission 'key:read' on "a"`);
});

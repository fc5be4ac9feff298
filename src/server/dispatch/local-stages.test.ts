import { expect, spyOn, test } from "bun:test";
import { HttpWorld } from "../../http/testing/world.ts";
import { LeadershipLostError } from "../../ports/consensus.ts";
import { refusalError } from "../../raft/node/refusal.ts";
import { replaceState } from "../../state/testing/replace-state.ts";
import { trustsLease } from "../../wire/rpc/method.ts";
import { autoConfigInitial } from "../../wire/rpc/auto-config-methods.ts";
import { autoEncryptSign } from "../../wire/rpc/auto-encrypt-methods.ts";
import type { LoginHttp } from "../acl/login-http.ts";
import { loginEndpoints } from "../acl/login.ts";
import { leaseEndpoints } from "../leases/endpoints.ts";
import type { LeaseStore } from "../leases/lease-store.ts";
import { serverEndpoints } from "../server-endpoints.ts";

const id = "aaaaaaaa-0000-4000-8000-000000000001";
const entry = { Kind: "service-defaults", Name: "db" };

async function setUp() {
  const world = new HttpWorld();
  await world.send("PUT catalog/register", { Node: "n", Address: "10.0.0.1" });
  const { consensus } = world.context;
  const loseLease = async (): Promise<void> => {
    spyOn(consensus, "status").mockReturnValue({ ...consensus.status(), leaseMs: 0 });
    await world.clock.pass(20);
  };
  const observe = (line: string, body?: unknown) => {
    const call = { text: "waiting" };
    void world.send(line, body).then(({ text }) => (call.text = text.trim()));
    return call;
  };
  const { clock, context, rpc, send } = world;
  return {
    clock,
    context,
    rpc,
    send,
    store: world.store,
    checks: spyOn(consensus, "verifyLeader"),
    loseLease,
    observe,
  };
}

test("only frequent writes and repairs trust the lease", () => {
  const endpoints = [
    ...serverEndpoints(),
    ...loginEndpoints({} as LoginHttp),
    ...leaseEndpoints({} as LeaseStore),
  ];
  const names = [...endpoints.map(({ method }) => method), autoConfigInitial, autoEncryptSign]
    .filter((method) => method.kind === "write" && trustsLease(method, method.request.zero))
    .map(({ name }) => name);
  expect(names.sort()).toMatchInlineSnapshot(`
    [
      "ACL.Login",
      "ACL.OIDCAuthURL",
      "ACL.OIDCCallback",
      "ACL.TokenClone",
      "ACL.TokenSet",
      "AutoConfig.InitialConfiguration",
      "AutoEncrypt.Sign",
      "Catalog.Deregister",
      "Catalog.FailCheck",
      "Catalog.Register",
      "ConnectCA.Sign",
      "ConnectCA.SignIntermediate",
      "Coordinate.Update",
      "Coordination.Apply",
      "KVS.Apply",
      "KVS.ApplyBatch",
      "KVS.Purge",
      "KVS.Revert",
      "Lease.Register",
      "Lease.Renew",
      "Operator.RaftRemovePeerByAddress",
      "Operator.RaftRemovePeerByID",
      "Operator.TransferLeader",
      "Queue.Advance",
      "Queue.Apply",
      "Session.Renew",
      "Txn.Apply",
      "Txn.ApplyAcrossNamespaces",
      "Txn.ApplyExtended",
    ]
  `);
});

test.each<[line: string, body: unknown, checkCount: number]>([
  ["PUT kv/a", "", 0],
  ["PUT session/create", { Node: "n", NodeChecks: [] }, 0],
  [`PUT session/destroy/${id}`, "", 1],
  ["PUT acl/token", {}, 0],
  ["PUT acl/token", { AccessorID: id }, 0],
  [`PUT acl/token/${id}`, {}, 1],
  [`DELETE acl/token/${id}`, "", 1],
  ["PUT config", entry, 1],
  ["DELETE config/service-defaults/absent", "", 1],
])("under the lease, %s with %j asks the quorum %d times", async (line, body, checkCount) => {
  const { send, checks } = await setUp();
  await send(line, body);
  expect(checks).toHaveBeenCalledTimes(checkCount);
});

const writes: [line: string, body: unknown][] = [
  ["PUT kv/a", ""],
  ["PUT config", entry],
  [`PUT session/destroy/${id}`, ""],
];

test.each(writes.flatMap((write) => [3_000, Infinity].map((ms) => [write[0], ms, write[1]] as const)))(
  "without a quorum, %s fails after one hold timeout if the leader steps down after %d ms",
  async (line, stepDownMs, body) => {
    const { clock, context, checks, loseLease, observe } = await setUp();
    await loseLease();
    const check = Promise.withResolvers<void>();
    checks.mockReturnValue(check.promise);
    clock.after(stepDownMs, () => check.reject(new LeadershipLostError()));

    const call = observe(line, body);
    await clock.pass(context.settings.rpcHoldTimeoutMs - 10);
    expect(call.text).toBe("waiting");
    await clock.pass(500);
    expect(call.text).toBe("No cluster leader");
  },
);

test.each(writes)("a stopping server does not keep %s waiting for its quorum", async (line, body) => {
  const { clock, rpc, checks, loseLease, observe } = await setUp();
  await loseLease();
  checks.mockReturnValue(new Promise(() => undefined));
  const call = observe(line, body);
  await clock.pass(10);
  rpc.leave();
  await clock.pass(10);
  expect(call.text).toBe("No cluster leader");
});

test.each<[line: string, body: unknown, reply: string]>([
  ["PUT config", { ...entry, Protocol: "http" }, "true"],
  ["DELETE config/service-defaults/db", "", "{}"],
  ["PUT config", entry, "waiting"],
  ["PUT config", { ...entry, MaxInboundConnections: -1, BalanceInboundConnections: "none" }, "waiting"],
  ["DELETE config/service-defaults/absent", "", "waiting"],
])("under the lease, %s with %j gets %s before the quorum responds", async (line, body, reply) => {
  const { clock, send, checks, observe } = await setUp();
  await send("PUT config", entry);
  const check = Promise.withResolvers<void>();
  checks.mockReturnValueOnce(check.promise);
  const call = observe(line, body);
  await clock.pass(1_000);
  expect(call.text).toBe(reply);

  // A committed write keeps its reply, and any other starts again.
  checks.mockClear();
  check.reject(new LeadershipLostError());
  await clock.pass(1_000);
  expect(checks).toHaveBeenCalledTimes(reply === "waiting" ? 1 : 0);
});

test("the refusal of an oversized chain waits for the quorum", async () => {
  const { clock, send, checks, observe } = await setUp();
  const many = <T>(make: (at: number) => T): T[] => Array.from({ length: 200 }, (_, at) => make(at));
  const Splits = many((at) => ({ Weight: 0.5, Service: `s${at}` }));
  const Routes = many((at) => ({
    Match: { HTTP: { PathPrefix: `/p${at}` } },
    Destination: { Service: "db" },
  }));
  await send("PUT config", { Kind: "proxy-defaults", Name: "global", Config: { protocol: "http" } });
  await send("PUT config", { Kind: "service-splitter", Name: "db", Splits });

  const check = Promise.withResolvers<void>();
  checks.mockReturnValue(check.promise);
  const call = observe("PUT config", { Kind: "service-router", Name: "web", Routes });
  await clock.pass(1_000);
  expect(call.text).toBe("waiting");
  check.resolve();
  await clock.pass(10);
  expect(call.text).toContain("chain");
});

test("a check that waits for a long command under the lease has no timeout, and uses up none", async () => {
  const { clock, context, checks, observe } = await setUp();
  const check = Promise.withResolvers<void>();
  checks.mockReturnValue(check.promise);
  const call = observe("PUT acl/policy", { Name: "web" });
  await clock.pass(30_000);
  expect(call.text).toBe("waiting");

  const proposals = spyOn(context.consensus, "propose").mockRejectedValue(refusalError("transferInProgress"));
  check.resolve();
  await clock.pass(2_000);
  proposals.mockRestore();
  await clock.pass(1_000);
  expect(JSON.parse(call.text)).toMatchObject({ Name: "web" });
});

test.each(writes)(
  "%s waits until a leader that has restored a snapshot during its check is ready",
  async (line, body) => {
    const { clock, context, store, checks, loseLease, observe } = await setUp();
    await loseLease();
    const [check, barrier] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    checks.mockReturnValue(check.promise);
    spyOn(context.consensus, "barrier").mockReturnValue(barrier.promise);
    const call = observe(line, body);
    await clock.pass(10);

    replaceState(store, () => undefined);
    check.resolve();
    await clock.pass(1_000);
    expect(call.text).toBe("waiting");
    barrier.resolve();
    await clock.pass(1_000);
    expect(call.text).toBe("true");
  },
);

import { expect, test } from "bun:test";
import { testLoad } from "../../config/testing/kit.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import type { AuditLog } from "../../ports/audit.ts";
import { AclWorld, rootSecret } from "../../server/acl/testing/kit.ts";
import { JoinRequest, VerifyReply, VerifyRequest } from "../../wire/joining/structs.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { admitMachine, joiningHost, type JoiningDeps } from "./admission.ts";
import { verifyMember } from "./verify-member.ts";

const audit = { enabled: true, sink: { main: { path: "/audit.json" } } };
const { config } = testLoad("-config-file f.json", { "f.json": { audit } });
const { server, clock } = await AclWorld.open();
/** A server on etcd, without a CA key. */
const deps = {
  config,
  clock,
  rpc: server,
  consensus: { status: () => ({ lastIndex: 0, externalLog: { engine: "etcd" } }) },
  tls: { authorities: [], signingAuthority: () => undefined },
  lan: { members: () => [] },
} as unknown as JoiningDeps;

test("a server without a CA key has no CA hash", () => {
  expect(joiningHost({ config }).caHash()).toBeUndefined();
});

test("no join is served before the configured audit log is open", () => {
  const [host, log] = [joiningHost({ config }), {} as AuditLog];
  expect(() => host.auditLog()).toThrow("has not opened its audit log");
  host.attachAudit(log);
  expect(host.auditLog()).toBe(log);
});

test("a server admits only to its datacenter, and other servers only with its CA key", async () => {
  const terms = { Datacenter: "dc1", ID: "a".repeat(12), Node: "web", MachineKey: "k".repeat(32) };
  const rpc = { call: async () => ({}) as never };
  const admit = (fields: Partial<JoinRequest>) =>
    admitMachine({ ...deps, rpc }, JoinRequest.make({ ...terms, Role: "client", ...fields }), undefined);
  expect(await admit({})).toMatchObject({ CAKey: "", ExternalLog: "etcd" });
  expect(await rejection(admit({ Datacenter: "dc2" }))).toThrow('is in the datacenter "dc1"');
  expect(await rejection(admit({ Role: "server" }))).toThrow("has no CA key");
});

test.each([
  [{}, 0],
  [{ raft_multiplier: 5 }, 5],
])("a server with the settings %j passes on the multiplier %d", async (performance, RaftMultiplier) => {
  const own = testLoad("-config-file f.json", { "f.json": { performance } }).config;
  const rpc = { call: async () => ({}) as never };
  const request = JoinRequest.make({
    Datacenter: "dc1",
    ID: "a".repeat(12),
    Node: "web",
    MachineKey: "k".repeat(32),
    Role: "client",
  });
  expect(await admitMachine({ ...deps, config: own, rpc }, request, undefined)).toMatchObject({
    RaftMultiplier,
  });
});

test("only a known agent token reveals more than public facts", async () => {
  const verify = (AgentToken: string) => verifyMember(deps, VerifyRequest.make({ AgentToken }));
  expect(await verify(rootSecret)).toMatchObject({ HasAgentToken: true, ExternalLog: "etcd" });
  for (const token of ["anonymous", crypto.randomUUID()]) {
    expect(await verify(token)).toEqual(VerifyReply.zero);
  }
});

test("a failed lookup does not report a token as missing", async () => {
  const rpc = { call: () => Promise.reject(new RpcError("No cluster leader")) };
  const request = VerifyRequest.make({ AgentToken: rootSecret });
  expect(await rejection(verifyMember({ ...deps, rpc }, request))).toThrow("No cluster leader");
});

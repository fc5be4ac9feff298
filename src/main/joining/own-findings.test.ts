import { expect, spyOn, test } from "bun:test";
import type { Agent } from "../../agent/agent.ts";
import { aclNotFound } from "../../domain/errors/codes.ts";
import { must } from "../../lib/assert.ts";
import { AclWorld, rootSecret } from "../../server/acl/testing/kit.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { QuorumDiagnosis } from "../../wire/structs/quorum.ts";
import type { AgentCore } from "../agent-core.ts";
import { checkAclBootstrap, checkAgentToken, withOwnFindings } from "./own-findings.ts";
import { bootstrapIndex } from "../../state/acl/tables.ts";

/** Returns an agent whose last join has failed. */
async function open({ secret = rootSecret, survey = {}, more = {} } = {}) {
  const { server: rpc, clock, context } = await AclWorld.open();
  const access = must(context.access, "ACLs are enabled");
  const agent = { clock, settings: { nodeName: "web" }, tokens: { of: () => secret } } as unknown as Agent;
  const quorum = { diagnose: async () => QuorumDiagnosis.make({ Leader: "s1", ...survey }) };
  const pools = { lan: { members: () => [], joinProblems: ["refused"] } };
  return { agent, clock, access, core: { rpc, access, quorum, pools, ...more } as unknown as AgentCore };
}

test.each<[string, Parameters<typeof open>[0], string]>([
  ["a valid token", {}, ""],
  ["no token", { secret: "" }, ""],
  ["no ACLs", { more: { access: undefined } }, ""],
  ["an unknown token", { secret: crypto.randomUUID() }, "agent-token"],
  ["an empty reply for its token", { more: { rpc: { call: async () => ({ Token: null }) } } }, "agent-token"],
  ["a pending restore", { more: { pendingRestore: () => Promise.resolve() } }, "awaits-restore"],
  [
    "a vote lost to its original",
    { more: { pools: { lan: { members: () => [], isShutDown: true } } } },
    "name-conflict",
  ],
  ["no known server", { survey: { Leader: "" } }, "join-failed"],
  ["a leaderless server", { survey: { Leader: "", Servers: [{ Name: "s1", Report: null }] } }, ""],
])("the findings of an agent with %s", async (_name, given, kinds) => {
  const { agent, core } = await open(given);
  const { Findings } = await withOwnFindings(agent, core).diagnose();
  expect((Findings ?? []).map(({ Kind }) => Kind).join()).toBe(kinds);
});

test("a warning counts the live members below the last release, and names those that the caller may read", async () => {
  const member = (name: string, tags: object, status = "alive") => ({ name, tags, status });
  const members = [
    member("consul", {}),
    member("last", { ft_proconsul: "16" }),
    member("gone", { ft_proconsul: "14" }, "left"),
    member("old", { ft_proconsul: "14" }),
    member("hidden", { ft_proconsul: "4" }),
  ];
  const pools = { lan: { members: () => members } };
  const { agent, core } = await open({ survey: { Status: "passing" }, more: { pools } });
  const readable = async (names: readonly string[]) => names.filter((name) => name !== "hidden");
  expect(await withOwnFindings(agent, core).diagnose(readable)).toMatchObject({
    Status: "warning",
    Findings: [
      { Kind: "unsupported-release", Fact: expect.stringMatching(/^2 members .*: old and 1 more\.$/u) },
    ],
  });
});

test.each([
  [aclNotFound.text, 1],
  ["No cluster leader", 0],
])("after the error %p, the token's check has %d items", async (text, count) => {
  const { agent, core, clock, access } = await open();
  spyOn(access, "authorizer").mockImplementationOnce(() => Promise.reject(new RpcError(text)));
  const rpc = { call: async () => ({ Token: {} }) as never };
  const items = checkAgentToken(agent, { ...core, rpc });
  for (let step = 0; step < 2; step++) await clock.pass(100);
  expect(await items).toHaveLength(count);
});

test("an open ACL bootstrap is reported in the primary datacenter", async () => {
  const { clock, server, context, store } = await AclWorld.open();
  const core = { rpc: server, access: context.access } as unknown as AgentCore;
  const check = (primary: string) => checkAclBootstrap({ clock } as unknown as Agent, core, primary);
  expect(await check("dc1")).toEqual([]);
  store.setIndex(bootstrapIndex, 0);
  expect(await check("dc1")).toMatchObject([{ name: "acl bootstrap", isOpen: true }]);
  expect(await check("dc0")).toEqual([]);
});

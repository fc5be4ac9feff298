import { expect, spyOn, test } from "bun:test";
import { absentMachinesText } from "../../domain/joining/remedies.ts";
import { deregisterCommand, registerCommand } from "../../fsm/catalog/catalog-commands.ts";
import { propose } from "../../fsm/propose.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { must } from "../../lib/assert.ts";
import { completeWork } from "../../lib/async/sliced-work.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import type { ConsensusServer } from "../../ports/consensus.ts";
import type { Member, MemberStatus } from "../../ports/members.ts";
import { aclTokens } from "../../state/acl/tables.ts";
import { getNode } from "../../state/catalog/tables.ts";
import { parseInvitation } from "../../domain/joining/invitation-text.ts";
import { invitationCreate, invitationRedeem, type NodeTokens } from "../../wire/joining/invitations.ts";
import { machineRemove } from "../../wire/joining/removal.ts";
import { JoinRequest } from "../../wire/joining/structs.ts";
import { DeregisterRequest, RegisterRequest } from "../../wire/structs/catalog.ts";
import { AclWorld, rootSecret, templated } from "../acl/testing/kit.ts";
import { rollbackObstacles } from "../rollback/obstacles.ts";
import { Server } from "../server.ts";
import { testPool } from "../testing/kit.ts";
import { invitationEndpoints } from "./endpoints.ts";
import { removeEphemeralMachines } from "./ephemeral.ts";
import { findMissingTokens } from "./findings.ts";
import { markRegistrations } from "./reservations.ts";
import { collectBytes } from "../../lib/bytes/byte-stream.ts";
import { readUserState } from "../../ports/user-state.ts";
import type { Consensus, RestorePlanner } from "../../ports/consensus.ts";
import { asRoot, snapshotsOf } from "../snapshot/testing/kit.ts";
import { addLaterMachines, dropInvitations } from "./restore.ts";
import { asMachineToken } from "./tokens.ts";
import { aclWrites, proposeAcl } from "../../fsm/acl/acl-writes.ts";
import { AclRole } from "../../wire/structs/acl.ts";
import type { Scope } from "../../state/store/scope.ts";
import { StateStore } from "../../state/store/store.ts";

const root = { Datacenter: "dc1", Token: rootSecret };
const hourMs = 3_600_000;
const own = testPool.localMember();
const host = {
  domain: "consul",
  signsClients: true,
  caHash: () => "a".repeat(64),
  auditLog: () => undefined,
};

async function open() {
  const [members, peers] = [new Map<string, Member>(), new Map<string, ConsensusServer>()];
  const world = await AclWorld.open({
    pool: { ...testPool, members: () => [own, ...members.values()] },
    joining: { ...host, prune: async (name) => void members.delete(name) },
  });
  const { context, store, clock } = world;
  const { consensus } = context;
  const status = () => ({
    ...consensus.status(),
    servers: [...consensus.status().servers, ...peers.values()],
  });
  const autopilot = { ...context.autopilot, removeServer: async (id: string) => void peers.delete(id) };
  const server = new Server(
    { ...context, autopilot, consensus: { ...consensus, status } },
    invitationEndpoints,
  );
  let last = JoinRequest.zero;
  const repeat = () => server.call(invitationRedeem, last);
  return {
    repeat,
    world,
    context,
    store,
    clock,
    members,
    peers,
    join: async (Node: string, terms: object = {}) => {
      clock.advance(1);
      const issued = await server.call(invitationCreate, {
        ...invitationCreate.request.zero,
        ...root,
        ...terms,
      });
      const { id: ID, secret: Secret, role: Role } = must(parseInvitation(issued.Invitation), "it parses");
      last = JoinRequest.make({ Datacenter: "dc1", ID, Secret, Role, Node, MachineKey: Secret });
      return repeat();
    },
    remove: (Node: string) => server.call(machineRemove, { ...root, Node }),
    gossip: (name: string, status: MemberStatus, tags: Member["tags"] = { role: "node" }) =>
      members.set(name, { ...own, name, status, tags }),
    register: (Node: string) => propose(consensus, registerCommand, RegisterRequest.make({ Node })),
    deregister: (Node: string) => propose(consensus, deregisterCommand, DeregisterRequest.make({ Node })),
    count: (tokens: NodeTokens) =>
      Object.values(tokens).filter((one) => aclTokens.byAlias(store, one)).length,
    save: () => ({ state: Buffer.concat([...stateMachine(store).snapshot()]), index: status().lastIndex }),
    restore: async (backup: { state: Uint8Array; index: number }, isAwaited = false) => {
      let absent: readonly string[] = [];
      await consensus.restore([backup.state], backup.index, function* (decoded) {
        const restored = decoded as Scope;
        yield* dropInvitations(restored);
        ({ absent } = yield* addLaterMachines(context, { restored, index: backup.index }, { isAwaited }));
      });
      return absent;
    },
    obstacles: () => Array.from(rollbackObstacles(context, 14), ({ Kind }) => Kind),
  };
}

test("an invitation for a name revokes only its machine's tokens", async () => {
  const { world, join, count, store, context, obstacles } = await open();
  const dns = { Name: "dns-web", Description: "DNS token of web", TemplatedPolicies: [templated("dns")] };
  const agent = { Name: "agent-web", Description: "Agent token of web" };
  const ofInit = await world.token(dns);
  const others = await Promise.all(
    [
      { ...dns, Name: "dns-web-2" },
      { ...dns, Description: "DNS token of web, mine" },
      { ...dns, Local: true },
      { ...dns, TemplatedPolicies: [] },
      { ...agent, NodeIdentities: [{ NodeName: "web", Datacenter: "dc2" }] },
      { ...agent, NodeIdentities: [{ NodeName: "db", Datacenter: "dc1" }] },
    ].map((one) => world.token(one)),
  );
  const joined = [await join("web"), await join("web-2"), await join("web", { Node: "web" })];
  expect(joined.map(count)).toEqual([0, 2, 2]);
  expect([ofInit, ...others].filter((one) => aclTokens.get(store, one.AccessorID))).toEqual(others);
  const secondary = { ...context.settings, datacenter: "dc2" };
  expect([false, true].map((Local) => asMachineToken(secondary, { ...ofInit, Local })?.node)).toEqual([
    undefined,
    "web",
  ]);
  expect(obstacles()).toEqual([]);
});

test("a removal only revokes while the member lives, and can be repeated", async () => {
  const { join, count, gossip, register, remove, store } = await open();
  const tokens = await join("web");
  gossip("web", "alive");
  await register("web");
  expect(await remove("WEB")).toMatchObject({ Obstacle: "alive", Changed: true });
  expect([count(tokens), getNode(store, "web")?.Node]).toEqual([0, "web"]);
  gossip("web", "failed");
  expect(await remove("web")).toMatchObject({ Obstacle: "", Changed: true, Server: false });
  expect(await remove("web")).toMatchObject({ Obstacle: "", Changed: false });
  await join("web");
});

test("a server keeps its vote for the quorum, and under a new name", async () => {
  const { gossip, peers, remove } = await open();
  for (const id of ["b", "c"]) {
    peers.set(id, { id, address: id, voter: true });
    gossip(id, "failed", { ...own.tags, id });
  }
  expect(await remove("b")).toMatchObject({ Obstacle: "quorum", Server: true });
  expect(peers.size).toBe(2);
  gossip("renamed", "alive", { ...own.tags, id: "c" });
  for (const name of ["b", "c"]) expect(await remove(name)).toMatchObject({ Obstacle: "" });
  expect([...peers.keys()]).toEqual(["c"]);
});

test("a registration ends the reservation, for one successor, unless a server is older", async () => {
  const { join, count, context, store, register, deregister, gossip, members, obstacles } = await open();
  const first = await join("web");
  await markRegistrations(context, store);
  expect(await rejection(join("web"))).toThrow("is taken");
  for (const change of [register, deregister]) {
    await change("web");
    await markRegistrations(context, store);
  }
  gossip("older", "alive", { ...own.tags, ft_proconsul: "14" });
  expect(await rejection(join("web"))).toThrow("is taken");
  expect(await rejection(join("db", { Ephemeral: true }))).toThrow("Ephemeral");
  expect(obstacles()).toEqual([]);
  members.clear();
  const rivals = await Promise.allSettled([join("web"), join("web")]);
  expect(rivals.map(({ status }) => status)).toEqual(["fulfilled", "rejected"]);
  expect(count(first)).toBe(2);
  expect(obstacles()).toEqual(["name-reuse commands in the log"]);
});

test("only ephemeral clients that have left or were reaped expire, also across a restart", async () => {
  const { join, count, context, clock, gossip, members, register, save, obstacles } = await open();
  expect(await rejection(join("s", { Ephemeral: true, Server: true }))).toThrow("only clients");
  const joined = [await join("lasting")];
  for (const name of ["left", "failed", "back", "listed"]) joined.push(await join(name, { Ephemeral: true }));
  expect(obstacles()).toContain("ephemeral invitations");
  const after = async (ms: number): Promise<number[]> => {
    clock.advance(ms);
    await removeEphemeralMachines(context);
    return joined.map(count);
  };
  for (const status of ["left", "failed"] as const) gossip(status, status);
  await register("listed");
  await after(hourMs);
  await context.consensus.restore([save().state], 0);
  gossip("back", "alive");
  expect(await after(hourMs - 1)).toEqual([2, 2, 2, 2, 2]);
  gossip("back", "left");
  expect(await after(1)).toEqual([2, 0, 2, 2, 2]);
  expect([...members.keys()]).toEqual(["failed", "back"]);
  members.delete("failed");
  expect(await after(1)).toEqual([2, 0, 0, 2, 2]);

  expect(save().state.includes("machine/")).toBe(true);
  await context.consensus.restore([save().state], 0, (restored) => dropInvitations(restored as Scope));
  expect(save().state.includes("machine/")).toBe(false);
});

test("a restore keeps later machines, but no token that was revoked before its backup", async () => {
  const { join, count, gossip, remove, save, restore, store } = await open();
  const joined = [await join("gone"), await join("web")];
  const older = save();
  const former = Object.values(must(joined[1], "web has joined"))
    .map((secret) => `former web (token ${aclTokens.byAlias(store, secret)?.AccessorID})`)
    .sort();
  await remove("gone");
  joined.push(await join("web", { Node: "web" }));
  gossip("web", "alive");
  const newer = save();
  joined.push(await join("later"));
  for (const backup of [older, older]) expect(await restore(backup)).toEqual([...former, "gone"]);
  expect(absentMachinesText(former.join(", "))).toContain("acl token delete");
  expect(joined.map(count)).toEqual([2, 2, 2, 2]);
  expect(await restore(newer)).toEqual([]);
  expect(joined.map(count)).toEqual([0, 0, 2, 2]);
  gossip("later", "alive");
  await restore({ ...newer, index: 1e6 });
  expect(joined.map(count)).toEqual([0, 0, 2, 2]);
  await restore(newer, true);
  expect(joined.map(count)).toEqual([0, 0, 2, 0]);
});

test("a restore names a cloned token only if it was revoked", async () => {
  const { world, gossip, save, restore, remove } = await open();
  const dns = { Name: "dns-web", Description: "DNS token of web", TemplatedPolicies: [templated("dns")] };
  const { AccessorID } = await world.token(dns);
  const backup = save();
  gossip("web", "alive");
  await world.token(dns);
  expect(await restore(backup)).toEqual([]);
  await remove("web");
  await world.token(dns);
  expect(await restore(backup)).toEqual([`former web (token ${AccessorID})`]);
});

test("many uses space out the rounds that mark registrations", async () => {
  const { join, context, store, clock } = await open();
  for (let i = 0; i < 100; i++) await join(`web-${i}`);
  const paused = Promise.withResolvers<number>();
  spyOn(clock, "after").mockImplementationOnce((delayMs) => {
    paused.resolve(delayMs);
    return { [Symbol.dispose]: () => undefined };
  });
  const stop = new AbortController();
  const round = markRegistrations(context, store, stop.signal);
  expect(await Promise.race([paused.promise, round])).toBe(20);
  stop.abort();
  await round;
});

test("the diagnosis names live members without tokens, once any machine has them", async () => {
  const { join, gossip, context } = await open();
  gossip("web", "alive");
  gossip("db", "failed");
  expect(await findMissingTokens(context)).toBeUndefined();
  await join(own.name, { Node: own.name });
  expect(await findMissingTokens(context, async (names) => names)).toMatchObject({
    Severity: "warning",
    Fact: expect.stringMatching(/: web\.$/u),
  });
  await join("web", { Node: "web" });
  expect(await findMissingTokens(context)).toBeUndefined();
  Object.assign(
    context.pool.members().find(({ name }) => name === "web")!,
    { tags: { token_unknown: "1" } },
  );
  expect((await findMissingTokens(context, async () => []))?.Fact).toEndWith(
    ": 1 that your token may not read.",
  );
});

test("a snapshot that has all tokens stays as it is", async () => {
  const { join, gossip, save, context } = await open();
  await join("web");
  gossip("web", "alive");
  const restored = new StateStore();
  const machine = stateMachine(restored);
  machine.restore(save().state);
  const before = [...machine.snapshot()];

  expect(completeWork(addLaterMachines(context, { restored, index: 0 }, {})).absent).toEqual([]);
  expect([...machine.snapshot()]).toEqual(before);
});

test("only an ephemeral client returns after its removal, and spends a use", async () => {
  const { join, repeat, remove, count } = await open();
  await join("lasting", { Uses: 2 });
  await remove("lasting");
  expect(await rejection(repeat())).toThrow("was deleted");
  await join("web", { Ephemeral: true, Uses: 2 });
  await remove("web");
  const tokens = await repeat();
  expect(await repeat()).toEqual(tokens);
  expect(count(tokens)).toBe(2);
  await remove("web");
  expect(await rejection(repeat())).toThrow("used up");
});

test("an update without a name keeps the token's name", async () => {
  const { world, join, store } = await open();
  const token = must(aclTokens.byAlias(store, (await join("web")).AgentToken), "it exists");
  expect((await world.token({ ...token, Name: "" })).Name).toBe("agent-web");
  expect((await world.token({ ...token, Name: "mine" })).Name).toBe("mine");
  expect((await world.token({ ...token, Name: "" })).Name).toBe("mine");
});

test("a removal lists the other tokens with the node's identity, and keeps them", async () => {
  const { world, context, clock, join, remove } = await open();
  await join("web");
  const NodeIdentities = [{ NodeName: "web", Datacenter: "dc1" }];
  const Roles = [
    AclRole.make({ ID: crypto.randomUUID(), Name: "web", NodeIdentities }),
    AclRole.make({ ID: crypto.randomUUID(), Name: "other" }),
  ];
  await proposeAcl(context.consensus, aclWrites.setRoles, { Roles });
  const listed = [
    await world.token({ NodeIdentities }),
    await world.token({ Roles: [{ ID: "", Name: "web" }] }),
    await world.token({ TemplatedPolicies: [templated("node", "web")] }),
    await world.token({ TemplatedPolicies: [templated("node", "web", ["dc1"])] }),
  ].map(({ AccessorID }) => AccessorID);
  await world.token({ NodeIdentities, ExpirationTTL: 60e9 });
  await world.token({
    Roles: [{ ID: "", Name: "other" }],
    NodeIdentities: [
      { NodeName: "web", Datacenter: "dc2" },
      { NodeName: "db", Datacenter: "dc1" },
    ],
    TemplatedPolicies: [
      templated("service", "web"),
      templated("node", "db"),
      templated("node", "web", ["dc2"]),
    ],
  });
  clock.advance(hourMs);
  expect((await remove("Web")).RemainingTokens).toEqual(listed);
  expect(await remove("web")).toMatchObject({ Changed: false, RemainingTokens: listed });
});

test("a removal lists no used-up invitation", async () => {
  const { join, remove } = await open();
  await join("web");
  await join("db", { Uses: 2 });
  expect((await remove("web")).Invitations).toHaveLength(1);
});

test.each([
  { change: "a join", counts: [2, 2], isRevised: true },
  { change: "a removal", counts: [0], isRevised: true },
  { change: "another token", counts: [2], isRevised: false },
])("a restore honours $change during its encoding", async ({ change, counts, isRevised }) => {
  const { world, context, store, clock, join, remove, count } = await open();
  const archive = await collectBytes((await snapshotsOf(world).save(asRoot)).archive);
  const machines = [await join("web")];

  const restore: Consensus["restore"] = async (state, planner, check) => {
    const { install } = await (await readUserState({ clock, machine: stateMachine(store) }, state))(check);
    if (change === "a join") machines.push(await join("db"));
    else await (change === "a removal" ? remove("web") : world.token({}));

    expect(completeWork<boolean>((planner as RestorePlanner).revise())).toBe(isRevised);
    install();
  };
  await snapshotsOf(world, { consensus: { ...context.consensus, restore } }).restore([archive], asRoot);
  expect(machines.map(count)).toEqual([...counts]);
});

/** A primary and a secondary datacenter in memory: token resolution, ACL replication and read-your-write. */
import { describe, expect, test } from "bun:test";
import * as codes from "../../domain/errors/codes.ts";
import type { AccessSettings } from "../../acl/access.ts";
import { RemoteAccess } from "../../acl/remote-access.ts";
import { aclPolicies, aclTokens } from "../../state/acl/tables.ts";
import { readConfigEntries } from "../../state/mesh/config-entries.ts";
import { silentLog } from "../../lib/log.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import * as acl from "../../wire/rpc/acl-methods.ts";
import { configEntryApply, configEntryDelete } from "../../wire/rpc/config-entry-methods.ts";
import { intentionApply } from "../../wire/rpc/intention-methods.ts";
import { RpcError, type Rpc, type RpcMethod } from "../../wire/rpc/method.ts";
import { statusLeader } from "../../wire/rpc/methods.ts";
import { AclPolicy, AclRole, AclToken } from "../../wire/structs/acl.ts";
import { emptyEntry } from "../../wire/structs/config/entry.ts";
import { Intention } from "../../wire/structs/intention.ts";
import { LocalAccess } from "../acl/local-access.ts";
import { AclWorld, rootSecret } from "../acl/testing/kit.ts";
import type { CaService, RootContext } from "../context.ts";
import { AclReplicator } from "../acl/replication/replicator.ts";
import { AclReplicationTracker } from "../acl/replication/status.ts";
import { configEntryReplication } from "../mesh/config/entry-replication.ts";
import { serverEndpoints } from "../server-endpoints.ts";
import { Server } from "../server.ts";
import { WriteThrough } from "./write-through.ts";

/** Intentions only require that a CA exists. */
const authority = {} as CaService;

class Datacenters {
  readonly main = new AclWorld({ authority });
  readonly branch = new AclWorld();
  readonly clock = this.branch.clock;
  readonly context: RootContext;
  readonly server: Server;
  /** A client agent of the secondary datacenter. */
  readonly client: RemoteAccess;
  /** State of the connection to the primary datacenter. */
  link: "up" | "down" | "silent" | "silent for lists" = "up";
  readonly #loops: readonly { start(): void; stop(): void }[];

  constructor(given: Partial<AccessSettings>) {
    const { clock, store } = this.branch;
    const mainServer = new Server(this.main.context, serverEndpoints());
    const wan: Rpc = {
      call: (method, request, signal) => {
        if (this.link === "down") return Promise.reject(new RpcError(codes.noPathToDatacenter.text));
        const isLost = this.link === "silent" || (this.link !== "up" && method.name.includes("List"));
        return isLost ? new Promise(() => undefined) : mainServer.call(method, request, signal);
      },
    };
    const settings = { ...(this.main.context.access as LocalAccess).settings, datacenter: "dc2", ...given };
    const shared = { clock, log: silentLog, settings };
    const remote = new RemoteAccess({ ...shared, rpc: wan, role: "server" });
    const primary = new WriteThrough({ primary: wan, clock, onAclWrite: () => remote.invalidate() });
    const context = (this.context = {
      ...this.branch.context,
      settings: { ...this.branch.context.settings, datacenter: "dc2" },
      access: new LocalAccess({ store, clock, settings, primary: remote }),
      primary,
      roundRequests: primary.requests,
      authority,
    });
    this.server = new Server(context, serverEndpoints());
    this.client = new RemoteAccess({ ...shared, rpc: this.server, role: "client" });
    const copying = { context, log: silentLog, primary, token: () => rootSecret };
    const report = new AclReplicationTracker(clock);
    this.#loops = [
      configEntryReplication(copying),
      new AclReplicator({
        ...copying,
        report,
        primaryDatacenter: "dc1",
        withTokens: settings.tokenReplication,
      }),
    ];
  }

  static async open(settings: Partial<AccessSettings> = {}): Promise<Datacenters> {
    const world = new Datacenters(settings);
    await world.main.maintenance.start();
    return world;
  }

  async replicate(): Promise<void> {
    for (const loop of this.#loops) loop.start();
    await this.clock.pass(0);
  }

  stop(): void {
    for (const loop of this.#loops) loop.stop();
  }

  /** Calls the secondary datacenter's server, by default with the management token. */
  call<Q, R>(method: RpcMethod<Q, R>, request: Partial<Q> = {}): Promise<R> {
    return this.server.call(method, {
      ...method.request.zero,
      Datacenter: "dc2",
      Token: rootSecret,
      ...request,
    });
  }

  /** Creates a token that reads keys by a policy, and writes `role/` by a role whose policy is scoped to dc2. */
  async user(): Promise<AclToken> {
    const direct = await this.main.policy({
      Name: "direct",
      Rules: 'key_prefix "" { policy = "read" }\nacl = "read"',
    });
    const Rules = 'key_prefix "role/" { policy = "write" }';
    const scoped = await this.main.policy({ Name: "scoped", Rules, Datacenters: ["dc2"] });
    const Role = AclRole.make({ Name: "role", Policies: [scoped] });
    const role = await this.main.server.call(acl.aclRoleSet, { Role, Datacenter: "dc1", Token: rootSecret });
    return this.main.token({ Policies: [direct], Roles: [role] });
  }

  /** Returns the permissions that the server and the client agent resolve for a secret. */
  permissions(secret: string): Promise<readonly string[]> {
    return Promise.all(
      [this.context.access as LocalAccess, this.client].map(async (access) => {
        const authorizer = await access.authorizer(secret);
        return ["a", "role/a"]
          .map((key) =>
            authorizer.may("key:write", key) ? "w" : authorizer.may("key:read", key) ? "r" : "-",
          )
          .join("");
      }),
    );
  }
}

describe("without token replication", () => {
  test("servers and clients resolve policies and roles, with or without their replicas", async () => {
    const world = await Datacenters.open();
    const { SecretID } = await world.user();
    expect(await world.permissions(SecretID)).toEqual(["rw", "rw"]);
    expect(await world.permissions("")).toEqual(["--", "--"]);
    expect(await rejection(world.permissions("unknown"))).toThrow("ACL not found");
    await world.replicate();
    await world.clock.pass(30_000);
    expect(await world.permissions(SecretID)).toEqual(["rw", "rw"]);
  });

  test("a local token of the primary datacenter is refused", async () => {
    const world = await Datacenters.open({ downPolicy: "allow" });
    const { SecretID } = await world.main.token({ Local: true, Policies: (await world.user()).Policies });
    for (const access of [world.context.access as LocalAccess, world.client]) {
      expect(await rejection(access.authorizer(SecretID))).toThrow('local token in datacenter "dc1"');
    }
  });

  test("Consul's client agents get the policies and roles of their tokens, and no others", async () => {
    const world = await Datacenters.open();
    const { SecretID: Token, Policies, Roles } = await world.user();
    const [PolicyIDs = [], RoleIDs = []] = [Policies, Roles].map((links) =>
      (links ?? []).map(({ ID }) => ID),
    );
    expect((await world.call(acl.aclPolicyResolve, { Token, PolicyIDs })).Policies).toMatchObject([
      { Name: "direct" },
    ]);
    expect((await world.call(acl.aclRoleResolve, { Token, RoleIDs })).Roles).toMatchObject([
      { Name: "role" },
    ]);
    expect(await rejection(world.call(acl.aclPolicyResolve, { Token: "", PolicyIDs }))).toThrow(
      "Permission denied",
    );
  });

  describe.each(["down", "silent"] as const)("while the primary datacenter is %s", (link) => {
    test.each([
      ["extend-cache", "rw", "--"],
      ["async-cache", "rw", "--"],
      ["allow", "ww", "ww"],
      ["deny", "--", "--"],
    ] as const)("%s gives a cached token %s and another %s", async (downPolicy, cached, other) => {
      const world = await Datacenters.open({ downPolicy });
      const { SecretID } = await world.user();
      await world.permissions(SecretID);
      world.link = link;
      world.clock.advance(30_000);
      expect(await world.call(statusLeader)).toBe("127.0.0.1:8300");
      const authorizer = Promise.all([world.permissions(SecretID), world.permissions("other")]);
      await world.clock.pass(5000);
      expect((await authorizer).flat()).toEqual([cached, cached, other, other]);
      expect(await world.permissions(SecretID)).toEqual([cached, cached]);
    });
  });

  test("a blocking query outlasts the token's cache TTL, and ends when the token is deleted", async () => {
    const world = await Datacenters.open();
    const { SecretID: Token, AccessorID: TokenID } = await world.user();
    await world.replicate();
    const wait = async (): Promise<unknown> => {
      const { Index } = await world.call(acl.aclPolicyList, { Token });
      return world.call(acl.aclPolicyList, { Token, MinQueryIndex: Index, MaxQueryTime: 60e9 });
    };
    const first = wait();
    await world.clock.pass(60_000);
    expect(await first).toHaveProperty("Policies.length", 4);
    const second = rejection(wait());
    await world.clock.pass(0);
    await world.main.server.call(acl.aclTokenDelete, { TokenID, Datacenter: "dc1", Token: rootSecret });
    await world.clock.pass(60_000);
    expect(await second).toThrow("ACL not found");
  });

  test.each(["extend-cache", "async-cache"] as const)(
    "a replicated policy change updates cached permissions under %s",
    async (downPolicy) => {
      const world = await Datacenters.open({ downPolicy });
      const { SecretID, Policies } = await world.user();
      await world.replicate();
      await world.permissions(SecretID);
      await world.main.policy({ ...Policies?.[0], Rules: "" });
      await world.clock.pass(1000);
      expect((await world.permissions(SecretID))[0]).toBe("-w");
    },
  );
});

test("client agents resolve local tokens, and global ones while the primary datacenter is down", async () => {
  const world = await Datacenters.open({ tokenReplication: true });
  const global = await world.user();
  expect(await world.permissions(rootSecret)).toEqual(["ww", "ww"]);
  await world.replicate();
  world.link = "down";
  const local = await world.call(acl.aclTokenSet, {
    ACLToken: AclToken.make({ Local: true, Roles: global.Roles }),
  });
  expect([await world.permissions(global.SecretID), await world.permissions(local.SecretID)].flat()).toEqual([
    "rw",
    "rw",
    "-w",
    "-w",
  ]);
});

describe("a write through the secondary datacenter", () => {
  test.each([true, false])(
    "of ACL data is read there at once; token replication: %p",
    async (tokenReplication) => {
      const world = await Datacenters.open({ tokenReplication });
      await world.replicate();
      const Rules = 'key_prefix "" { policy = "read" }';
      const policy = await world.call(acl.aclPolicySet, { Policy: AclPolicy.make({ Name: "p", Rules }) });
      expect((await world.call(acl.aclPolicyRead, { PolicyID: policy.ID })).Policy?.Name).toBe("p");
      const role = await world.call(acl.aclRoleSet, {
        Role: AclRole.make({ Name: "r", Policies: [policy] }),
      });
      expect((await world.call(acl.aclRoleRead, { RoleID: role.ID })).Role?.Name).toBe("r");
      const token = await world.call(acl.aclTokenSet, { ACLToken: AclToken.make({ Roles: [role] }) });
      expect(await world.permissions(token.SecretID)).toEqual(["rr", "rr"]);
      await world.call(acl.aclRoleDelete, { RoleID: role.ID });
      expect((await world.permissions(token.SecretID))[0]).toBe("--");
      await world.call(acl.aclTokenDelete, { TokenID: token.AccessorID });
      expect(await rejection(world.permissions(token.SecretID))).toThrow("ACL not found");
    },
  );

  test("of entries and intentions is read there at once, also with many writers", async () => {
    const world = await Datacenters.open();
    await world.replicate();
    const replicated = (): readonly string[] =>
      readConfigEntries(world.branch.store, "").map((one) => ("Name" in one ? one.Name : ""));
    const writers = ["a", "b", "c", "d"].map(async (name) => {
      const Entry = emptyEntry("service-defaults", name);
      await world.call(configEntryApply, { Entry, Op: "upsert" });
      expect(replicated()).toContain(name);
      await world.call(configEntryDelete, { Entry, Op: "delete" });
      expect(replicated()).not.toContain(name);
    });
    await Promise.all(writers);
    const intention = Intention.make({ SourceName: "a", DestinationName: "db", Action: "allow" });
    await world.call(intentionApply, { Op: "upsert", Intention: intention });
    expect(replicated()).toEqual(["db"]);
  });

  test("is acknowledged after two seconds if replication hangs, and at once if none runs", async () => {
    const world = await Datacenters.open();
    await world.replicate();
    world.link = "silent for lists";
    const written = world.call(acl.aclPolicySet, { Policy: AclPolicy.make({ Name: "p" }) });
    await world.clock.pass(2000);
    expect((await written).Name).toBe("p");
    world.stop();
    expect((await world.call(acl.aclPolicySet, { Policy: AclPolicy.make({ Name: "q" }) })).Name).toBe("q");
  });
});

test("replication converges after policies swapped names and a token got another secret", async () => {
  const world = await Datacenters.open({ tokenReplication: true });
  const { main } = world;
  const [a, b] = [await main.policy({ Name: "a" }), await main.policy({ Name: "b" })];
  const { AccessorID } = await main.token({});
  await world.replicate();
  world.stop();
  for (const policy of [
    { ...a, Name: "c" },
    { ...b, Name: "a" },
    { ...a, Name: "b" },
  ]) {
    await main.policy(policy);
  }
  await main.server.call(acl.aclTokenDelete, { TokenID: AccessorID, Datacenter: "dc1", Token: rootSecret });
  const { SecretID } = await main.token({ AccessorID }, { isNew: true });
  await world.replicate();
  const { store } = world.branch;
  expect(["a", "b"].map((name) => aclPolicies.named(store, name)?.ID)).toEqual([b.ID, a.ID]);
  expect(aclTokens.get(store, AccessorID)?.SecretID).toBe(SecretID);
});

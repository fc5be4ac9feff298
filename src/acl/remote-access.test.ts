import { describe, expect, test } from "bun:test";
import * as codes from "../domain/errors/codes.ts";
import { orAborted } from "../lib/async/or-aborted.ts";
import { silentLog } from "../lib/log.ts";
import { ManualClock, settled } from "../lib/testing/manual-clock.ts";
import { rejection } from "../lib/testing/rejection.ts";
import type { Outage } from "../ports/server-outage.ts";
import { RpcConnectionError } from "../wire/rpc/error-text.ts";
import { PermissionDeniedError, RpcError, type Rpc } from "../wire/rpc/method.ts";
import { AclPolicy, AclRole, AclToken } from "../wire/structs/acl.ts";
import { AclTokenResponse } from "../wire/structs/acl-requests.ts";
import type { AccessSettings } from "./access.ts";
import { RemoteAccess } from "./remote-access.ts";
import { testAccess, mayOnly } from "./testing/kit.ts";

const reader = AclPolicy.make({ ID: "p", Name: "reader", Rules: 'key_prefix "" { policy = "read" }' });
const token = AclToken.make({ AccessorID: "a", SecretID: "secret", Policies: [{ ID: "p", Name: "reader" }] });

/** Fake servers that know one token. */
class Servers {
  readonly clock = new ManualClock();
  /** The RPCs received. */
  readonly requests: string[] = [];
  /** If set, every RPC rejects with this error. */
  failure: Error | undefined;
  known: AclToken | undefined = token;
  /** Only the leader has the token. */
  isLate = false;
  roles: AclRole[] = [];
  hasLeader = true;
  /** RPCs to the leader wait. */
  isElecting = false;
  /** If set, every RPC waits for it. */
  gate: { readonly promise: Promise<void>; resolve(): void } | undefined;
  /** If set, it is reported after a wait of 100 ms. */
  outage: Outage | undefined;
  readonly measured: string[] = [];
  readonly access: RemoteAccess;

  constructor(settings: Partial<AccessSettings> = {}, role: "client" | "server" = "client") {
    const rpc: Rpc = {
      call: async (method, request, signal) => {
        const { AllowStale } = request as { readonly AllowStale: boolean };
        this.requests.push(`${method.name}${AllowStale ? "" : " of the leader"}`);
        if (this.gate !== undefined) await orAborted(this.gate.promise, signal);
        if (this.isElecting && !AllowStale) await orAborted(Promise.withResolvers().promise, signal);
        if (!this.hasLeader && !AllowStale) throw new RpcError("No cluster leader");
        if (this.failure !== undefined) throw this.failure;
        if (this.known === undefined || (this.isLate && AllowStale)) {
          throw PermissionDeniedError.relayed("ACL not found");
        }
        return AclTokenResponse.make({
          Token: this.known,
          ExpandedPolicies: [reader],
          ExpandedRoles: this.roles,
        }) as never;
      },
    };
    const { settings: defaults } = testAccess(() => mayOnly(() => false));
    const record = (name: string): void => void this.measured.push(name);
    this.access = new RemoteAccess({
      metrics: { count: record, gauge: record, timer: record },
      rpc,
      ...(role === "client" && {
        outages: { watch: (report) => this.clock.after(100, () => this.outage && report(this.outage)) },
      }),
      clock: this.clock,
      log: silentLog,
      role,
      settings: { ...defaults, ...settings },
    });
  }

  async may(permission: "key:read" | "key:write"): Promise<boolean> {
    return (await this.access.authorizer("secret")).may(permission, "k");
  }
}

const cut = (): Error => new RpcConnectionError("cut", { mayHaveArrived: false });

test("a token is resolved once, and again after its TTL", async () => {
  const servers = new Servers();
  expect(await Promise.all([servers.may("key:read"), servers.may("key:write")])).toEqual([true, false]);
  expect(servers.requests).toEqual(["ACL.TokenRead"]);
  expect(servers.access.authorizerNow("secret")?.accessor).toBe("a");
  servers.clock.advance(30_000);
  expect(servers.access.authorizerNow("secret")).toBeUndefined();
  await servers.may("key:read");
  expect(servers.requests).toHaveLength(2);
});

test.each([
  { roles: [], requestCount: 1 },
  { roles: [AclRole.make({ ID: "r" })], requestCount: 2 },
])("the TTL of roles applies only to a token that has one", async ({ roles, requestCount }) => {
  const servers = new Servers({ ttlMs: { token: 30_000, policy: 30_000, role: 0 } });
  servers.roles = [...roles];
  await servers.may("key:read");
  await servers.may("key:read");
  expect(servers.requests).toHaveLength(requestCount);
});

test("the leader is asked when a follower does not know the token", async () => {
  const servers = new Servers();
  servers.isLate = true;
  expect(await servers.may("key:read")).toBe(true);
  expect(servers.requests.at(-1)).toBe("ACL.TokenRead of the leader");
});

test("unknown secrets are not cached", async () => {
  const servers = new Servers();
  servers.known = undefined;
  expect(await rejection(servers.may("key:read"))).toThrow("ACL not found");
  servers.known = token;
  expect(await servers.may("key:read")).toBe(true);
});

test("a cached token still expires on time", async () => {
  const servers = new Servers();
  const endMs = servers.clock.wallMs() + 5_000;
  servers.known = { ...token, ExpirationTime: BigInt(endMs) * 1_000_000n };
  expect(await servers.may("key:read")).toBe(true);
  servers.clock.advance(5_000);
  expect(await rejection(servers.may("key:read"))).toThrow("ACL not found");
});

test("servers with ACLs disabled allow everything, and are asked again later", async () => {
  const servers = new Servers();
  servers.failure = new RpcError("rpc error making call: ACL support disabled");
  expect(await servers.may("key:write")).toBe(true);
  servers.failure = undefined;
  expect(await servers.may("key:write")).toBe(true);
  servers.clock.advance(30_000);
  expect(await servers.may("key:write")).toBe(false);
});

describe("while no server can be reached", () => {
  test.each([
    ["extend-cache", { known: true, new: false }],
    ["async-cache", { known: true, new: false }],
    ["allow", { known: true, new: true }],
    ["deny", { known: false, new: false }],
  ] as const)("%s", async (downPolicy, expected) => {
    const servers = new Servers({ downPolicy });
    await servers.may("key:read");
    servers.failure = cut();
    servers.clock.advance(30_000);
    const outsider = (await servers.access.authorizer("another")).may("key:read", "k");
    expect({ known: await servers.may("key:read"), new: outsider }).toEqual(expected);
  });
});

describe("while a lookup waits", () => {
  /** Returns servers that hold all RPCs, and a cached token whose TTL has ended. */
  async function holding(outage: Outage | undefined, servers = new Servers()): Promise<Servers> {
    await servers.may("key:read");
    servers.clock.advance(30_000);
    return Object.assign(servers, { outage, gate: Promise.withResolvers<void>() });
  }

  /** Returns the token's permission after 100 ms. */
  async function outcome({ access, clock }: Servers, secret = "secret"): Promise<string> {
    let result = "waits";
    access.authorizer(secret).then(
      (found) => (result = found.may("key:write", "k") ? "all" : found.may("key:read", "k") ? "own" : "none"),
      () => (result = "refused"),
    );
    await clock.pass(100);
    return result;
  }

  test.each([
    ["extend-cache", "unreachable", "own", "waits"],
    ["extend-cache", "stalled", "own", "waits"],
    ["extend-cache", undefined, "waits", "waits"],
    ["async-cache", "unreachable", "own", "waits"],
    ["allow", "unreachable", "all", "all"],
    ["allow", "stalled", "own", "waits"],
    ["deny", "unreachable", "waits", "waits"],
    ["deny", "stalled", "waits", "waits"],
  ] as const)("%s, %s: a cached token: %s, another: %s", async (...[downPolicy, outage, cached, another]) => {
    const servers = await holding(outage, new Servers({ downPolicy }));
    expect([await outcome(servers), await outcome(servers, "another")]).toEqual([cached, another]);
  });

  test("an unknown token gets a default policy of allow once no server is reachable", async () => {
    const servers = await holding("unreachable", new Servers({ defaultPolicy: "allow" }));
    expect(await outcome(servers, "another")).toBe("all");
  });

  test.each([
    ["a valid", "own", token],
    ["a deleted", "waits", undefined],
  ] as const)("for an election, %s token of a synced namespace: %s", async (_, expected, known) => {
    const servers = new Servers();
    servers.access.expire((await servers.access.authorizer("secret")).tokenNamespace, "another");
    Object.assign(servers, { known, outage: "stalled", isElecting: true });
    const waiting = servers.access.authorizer("secret");
    await settled();
    await servers.clock.pass(100);
    expect(await Promise.race([waiting.then(() => "own"), settled().then(() => "waits")])).toBe(expected);
  });

  describe.each(["unreachable", "stalled"] as const)("for %s servers", (outage) => {
    test("a deletion applies within a second of their return, even without a leader", async () => {
      const servers = await holding(outage);
      expect(await outcome(servers)).toBe("own");
      Object.assign(servers, { known: undefined, hasLeader: false });
      servers.gate?.resolve();
      await servers.clock.pass(1_000);
      expect(await outcome(servers)).toBe("refused");
    });

    test("a token that expires meanwhile is refused", async () => {
      const servers = new Servers();
      servers.known = { ...token, ExpirationTime: BigInt(servers.clock.wallMs() + 30_050) * 1_000_000n };
      expect(await outcome(await holding(outage, servers))).toBe("refused");
    });
  });
});

test("a lookup counts as a miss and is timed, and the next use counts as a hit", async () => {
  const servers = new Servers({ ttlMs: { token: 1000, policy: 1000, role: 1000 } });
  await servers.may("key:read");
  await servers.may("key:read");
  expect(servers.measured).toEqual(["acl.token.cache_miss", "acl.ResolveToken", "acl.token.cache_hit"]);
});

test("a local token of another datacenter is denied", async () => {
  const servers = new Servers();
  servers.known = { ...token, Local: true };
  expect(await rejection(servers.may("key:read"))).toThrow("This is a local token in datacenter");
});

test.each([
  ["", "another", false],
  ["", "secret", true],
  ["team", "another", true],
])("an expiry of the namespace %p except for %p keeps the token: %p", async (namespace, valid, isKept) => {
  const { access } = new Servers();
  await access.authorizer("secret");
  access.expire(namespace, valid);
  expect(access.authorizerNow("secret") !== undefined).toBe(isKept);
});

test("a server grants nothing because its primary has ACLs disabled", async () => {
  const servers = new Servers({}, "server");
  servers.failure = new RpcError(codes.aclDisabled.text);
  expect(await servers.may("key:read")).toBe(false);
});

test("a token with too many rules is refused with that reason", async () => {
  const servers = new Servers();
  servers.failure = PermissionDeniedError.relayed(codes.rulesLimit.text);
  expect(await rejection(servers.may("key:read"))).toThrow(codes.rulesLimit.text);
});

test("a server's first lookup needs no leader in the primary", async () => {
  const servers = new Servers({}, "server");
  servers.hasLeader = false;
  expect(await servers.may("key:read")).toBe(true);
});

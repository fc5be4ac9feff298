/** Connects the ACL workload to the servers of a simulated cluster. */
import { utf8ByteString } from "../../src/lib/bytes/byte-string.ts";
import { messageOf } from "../../src/lib/errors.ts";
import type { Rng } from "../../src/lib/rng.ts";
import { aclPolicySet, aclTokenDelete, aclTokenSet } from "../../src/wire/rpc/acl-methods.ts";
import { kvsApply, kvsGet } from "../../src/wire/rpc/methods.ts";
import type { Rpc } from "../../src/wire/rpc/method.ts";
import { AclPolicy, AclToken } from "../../src/wire/structs/acl.ts";
import { DirEntry, KeyRequest } from "../../src/wire/kv/structs.ts";
import type { AclRequest, AclWorld } from "../histories/acl-clients.ts";
import { managementSecret } from "./host-config.ts";
import type { SimHost } from "./host.ts";
import type { Scheduler } from "./scheduler.ts";

/** Client timeout; the operation's outcome is then unknown. */
const timeoutMs = 12_000;
const refusal = /Permission denied|ACL not found/u;
const write = { Datacenter: "dc1", Token: managementSecret } as const;

export interface AclWorldDeps {
  readonly scheduler: Scheduler;
  readonly rng: Rng;
  readonly servers: readonly SimHost[];
}

interface AnyServer {
  readonly sleep: (ms: number) => Promise<void>;
  /** Resolves with the response or error, or with `undefined` on timeout. */
  readonly send: <R>(call: (rpc: Rpc) => Promise<R>) => Promise<R | Error | undefined>;
  /** As `send`, with `undefined` for an error too. */
  readonly done: <R>(call: (rpc: Rpc) => Promise<R>) => Promise<R | undefined>;
}

/** Sends each request to a random server. */
export function anyServer({ scheduler, rng, servers }: AclWorldDeps): AnyServer {
  const sleep = (ms: number): Promise<void> =>
    new Promise((resolve) => scheduler.after(ms, undefined, resolve));
  const send = <R>(call: (rpc: Rpc) => Promise<R>): Promise<R | Error | undefined> =>
    new Promise((resolve) => {
      const host = servers[rng.below(servers.length)];
      const rpc = host?.core?.rpc;
      scheduler.after(rpc === undefined ? 1 : timeoutMs, undefined, () => resolve(undefined));
      if (host === undefined || rpc === undefined) return;
      const onResponse = (response: R | Error): void =>
        scheduler.after(1, undefined, () => resolve(response));
      scheduler.after(1, host.life, () => {
        call(rpc).then(onResponse, (error: unknown) => onResponse(new Error(messageOf(error))));
      });
    });
  const done = async <R>(call: (rpc: Rpc) => Promise<R>): Promise<R | undefined> => {
    const response = await send(call);
    return response instanceof Error ? undefined : response;
  };
  return { sleep, send, done };
}

export function simAclWorld(deps: AclWorldDeps): AclWorld {
  const { sleep, send, done } = anyServer(deps);
  return {
    nowUs: () => deps.scheduler.nowMs * 1_000,
    sleep,
    writePolicy: (policy) =>
      done((rpc) => rpc.call(aclPolicySet, { ...write, Policy: AclPolicy.make(policy) })),
    makeToken: (ID) => {
      const ACLToken = AclToken.make({ Policies: [{ ID, Name: "" }] });
      return done((rpc) => rpc.call(aclTokenSet, { ...write, ACLToken, Create: true, RemoveName: false }));
    },
    deleteToken: (TokenID) => done((rpc) => rpc.call(aclTokenDelete, { ...write, TokenID })),
    use: async (request) => {
      const response = await send((rpc) => use(rpc, request));
      if (response instanceof Error) return refusal.test(response.message) ? false : undefined;
      return response;
    },
  };
}

async function use(rpc: Rpc, { key, secret: Token, action }: AclRequest): Promise<true> {
  const Datacenter = "dc1";
  const Key = utf8ByteString(key);
  if (action === "write") {
    await rpc.call(kvsApply, {
      Datacenter,
      Op: "set",
      DirEnt: DirEntry.make({ Key }),
      Token,
      TTL: 0,
      ReturnsIndex: false,
      Stamp: null,
      IdempotencyKey: "",
      Idempotency: null,
    });
  } else {
    const AllowStale = action === "stale";
    const RequireConsistent = action === "consistent";
    await rpc.call(kvsGet, KeyRequest.make({ Datacenter, Key, Token, AllowStale, RequireConsistent }));
  }
  return true;
}

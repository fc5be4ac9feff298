/** Read-your-write in a secondary datacenter: a write that went to the primary one returns once it is replicated. */
import type { Clock } from "../../lib/clock.ts";
import { pauseOrChange } from "../../lib/async/pause.ts";
import { namespaceDelete, namespaceWrite } from "../../wire/namespaces/methods.ts";
import * as acl from "../../wire/rpc/acl-methods.ts";
import { configEntryApply, configEntryDelete } from "../../wire/rpc/config-entry-methods.ts";
import { intentionApply } from "../../wire/rpc/intention-methods.ts";
import type { Rpc, RpcMethod } from "../../wire/rpc/method.ts";
import type { AclReplicationKind } from "../acl/replication/status.ts";
import { RoundRequests } from "../leader/replication-loop.ts";

type Replicated = AclReplicationKind | "entries" | "namespaces";

/** The write has succeeded, so after this time it is acknowledged without its replica. */
const replicaTimeoutMs = 2000;

/** The data that each write changes or may link to. */
const replicatedBy: ReadonlyMap<string, readonly Replicated[]> = new Map([
  ...rows([acl.aclPolicySet, acl.aclPolicyDelete], ["policies"]),
  ...rows([acl.aclRoleSet, acl.aclRoleDelete], ["policies", "roles"]),
  ...rows([acl.aclTokenSet, acl.aclTokenClone], ["policies", "roles", "tokens"]),
  ...rows([acl.aclTokenDelete, acl.aclLogout], ["tokens"]),
  ...rows([namespaceWrite, namespaceDelete], ["namespaces"]),
  ...rows([configEntryApply, configEntryDelete, intentionApply], ["entries"]),
]);

function rows(
  methods: readonly { readonly name: string }[],
  kinds: readonly Replicated[],
): readonly (readonly [string, readonly Replicated[]])[] {
  return methods.map(({ name }) => [name, kinds]);
}

/** Tests for a write of data that the primary datacenter owns. */
export function isGlobalWrite({ name }: { readonly name: string }): boolean {
  return replicatedBy.has(name);
}

interface WriteThroughDeps {
  readonly primary: Rpc;
  readonly clock: Clock;
  /** Called after each ACL write, to invalidate cached authorizers. */
  onAclWrite?(): void;
}

/** Calls the primary datacenter for the endpoints of a secondary one. */
export class WriteThrough implements Rpc {
  /** For the leader's replication loops. */
  readonly requests: Readonly<Record<Replicated, RoundRequests>> = {
    policies: new RoundRequests(),
    roles: new RoundRequests(),
    tokens: new RoundRequests(),
    namespaces: new RoundRequests(),
    entries: new RoundRequests(),
  };
  readonly #deps: WriteThroughDeps;

  constructor(deps: WriteThroughDeps) {
    this.#deps = deps;
  }

  async call<Q, R>(method: RpcMethod<Q, R>, request: Q, signal?: AbortSignal): Promise<R> {
    const { primary, clock } = this.#deps;
    const reply = await primary.call(method, request, signal);
    const kinds = replicatedBy.get(method.name);
    if (kinds === undefined) return reply;
    if (!kinds.includes("entries")) this.#deps.onAclWrite?.();
    const replicated = (wake: () => void): Disposable => {
      void Promise.all(kinds.map((kind) => this.requests[kind].request())).then(wake);
      return { [Symbol.dispose]: () => undefined };
    };
    await pauseOrChange(replicated, { clock, delayMs: replicaTimeoutMs, signal });
    return reply;
  }
}

/** Binds a server's context and a caller to a namespace, so that code for the default one works there unchanged. */
import { type Authorizer, isStranger } from "../../acl/authorizer.ts";
import { NamespaceRefusal, type Envelope } from "../../fsm/namespaces/envelopes.ts";
import { namespaceProblem } from "../../state/namespaces/table.ts";
import type { Scope } from "../../state/store/scope.ts";
import { wrapCommand, wrapLargeCommand } from "../../wire/namespaces/envelope.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { namespacedRpc } from "../../wire/rpc/namespaces.ts";
import type { RootContext, Caller } from "../context.ts";
import { delegateConsensus } from "../mixed-cluster.ts";
import { qualifiedId } from "../../domain/qualified-name.ts";
import type { GatedConsensus } from "../../fsm/propose.ts";

/** A command of this size is copied in time slices, so later proposals may overtake it. */
const largeCommandBytes = 8 * 1024 * 1024;

/** Proposals reject with `RpcError` if the namespace is missing or being deleted, or above its quota. */
export function contextIn(root: RootContext, namespace: string): RootContext {
  if (namespace === "") return root;
  const { lockDelays, sessionTimers, primary } = root;
  return {
    ...root,
    unbound: root,
    store: root.store.in(namespace),
    consensus: consensusIn(root, namespace),
    lockDelays: { ...lockDelays, remainingMs: (key) => lockDelays.remainingMs(qualifiedId(namespace, key)) },
    sessionTimers: {
      renew: (id, ttlMs) => sessionTimers.renew(qualifiedId(namespace, id), ttlMs),
      forget: (id) => sessionTimers.forget(qualifiedId(namespace, id)),
    },
    ...(primary && { primary: namespacedRpc(primary, namespace) }),
  };
}

export function consensusIn(
  { consensus, store, clock }: Pick<RootContext, "consensus" | "store" | "clock">,
  namespace: string,
): GatedConsensus {
  if (namespace === "") return consensus;
  return {
    ...delegateConsensus(consensus),
    gate: consensus.gate,
    propose: async (command, body) => {
      // Also keeps envelopes from older servers: no namespace exists while there is one.
      const problem = namespaceProblem(store, namespace);
      if (problem !== undefined) throw new RpcError(problem);
      const decoded: Envelope | undefined =
        body === undefined ? undefined : { namespace, type: command[0] ?? 0, body };
      const wrapped =
        command.length < largeCommandBytes
          ? wrapCommand(namespace, command)
          : await clock.slicer.run(wrapLargeCommand(namespace, command));
      const result = await consensus.propose(wrapped, decoded);
      if (result instanceof NamespaceRefusal) throw new RpcError(result.text);
      return result;
    },
  };
}

/** A caller in the namespace of another scope. */
export class BoundCaller implements Caller {
  readonly #scope: Scope;
  readonly #mayHide: boolean;
  readonly secret: string;
  readonly signal: AbortSignal | undefined;
  readonly #caller: Caller;

  /** With `mayHide`, the scope is empty while the caller is a stranger to it. */
  constructor(caller: Caller, scope: Scope, mayHide = false) {
    this.#mayHide = mayHide;
    this.#caller = caller;
    this.#scope = scope;
    this.secret = caller.secret ?? "";
    this.signal = caller.signal;
  }

  get scope(): Scope {
    const scope = this.#scope;
    return this.#mayHide && isStranger(this.#caller.authorizer, scope.namespace) ? scope.hidden() : scope;
  }

  get authorizer(): Authorizer {
    return this.#caller.authorizer.in(this.#scope.namespace);
  }

  get job(): Caller["job"] {
    return this.#caller.job;
  }

  get sequence(): Caller["sequence"] {
    return this.#caller.sequence;
  }

  get turn(): Caller["turn"] {
    return this.#caller.turn;
  }

  watchToken(scope: Scope): void {
    this.#caller.watchToken?.(scope);
  }

  assertToken(): void {
    this.#caller.assertToken?.();
  }

  refresh(): Promise<void> | undefined {
    return this.#caller.refresh?.();
  }
}

/** The leader's access to the replicated CA state. */
import { assert } from "../../lib/assert.ts";
import { orAborted } from "../../lib/async/or-aborted.ts";
import { proposeCa, proposeCaLeaf } from "../../fsm/mesh/ca-commands.ts";
import { isSameValue } from "../../lib/collections/same-value.ts";
import { NotLeaderError } from "../../ports/consensus.ts";
import { DecodeError, ProconsulError } from "../../lib/errors.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { normalized } from "../../wire/schema/free-form.ts";
import type { CaConfiguration, CaProviderState, CaRequest, CaRoot } from "../../wire/structs/connect-ca.ts";
import { readCaConfig, readCaProviderState, readCaRoots } from "../../state/mesh/ca.ts";
import type { Scope } from "../../state/store/scope.ts";
import { Refusal } from "../../state/store/refusal.ts";
import type { Proposer } from "../../fsm/propose.ts";

/** A CA operation failed. The message is safe to return to clients. */
export class CaError extends ProconsulError {
  readonly code = "authority";
}

export interface CaStoreDeps {
  readonly consensus: Proposer;
  readonly store: Scope;
  readonly datacenter: string;
}

/** Writes reject with a Raft proposal error, or with `CaError` if the FSM refuses them. */
export class CaStore {
  readonly #deps: CaStoreDeps;
  #fence: AbortSignal | undefined;
  #hasUnsettledWrite = false;

  constructor(deps: CaStoreDeps) {
    this.#deps = deps;
  }

  /**
   * Runs one change at a time, whose writes reject with `NotLeaderError` once `leadership` aborts. A provider can take
   * long, and a restore or another leader may meanwhile replace all that the change has read.
   */
  async fenced<T>(leadership: AbortSignal, change: () => T | Promise<T>): Promise<T> {
    assert(this.#fence === undefined, "changes of the CA are serialized");
    this.#fence = leadership;
    this.#hasUnsettledWrite = false;
    try {
      return await change();
    } finally {
      this.#fence = undefined;
    }
  }

  /** True if the running change may be committed although it fails: later, or by a successor that repeats it. */
  get isInDoubt(): boolean {
    return this.#hasUnsettledWrite || this.#isDeposed;
  }

  /** True if the running change has outlasted its leadership. */
  get #isDeposed(): boolean {
    return this.#fence?.aborted === true;
  }

  /** Abandons a remote call of the running change with its leadership, so that it cannot delay the next one. */
  whileLeading<T>(call: Promise<T>): Promise<T> {
    return orAborted(call, this.#fence).catch((error: unknown) => {
      throw this.#isDeposed ? new NotLeaderError() : error;
    });
  }

  config(): CaConfiguration | undefined {
    return readCaConfig(this.#deps.store);
  }

  roots(): ReturnType<typeof readCaRoots> {
    return readCaRoots(this.#deps.store);
  }

  activeRoot(): CaRoot | undefined {
    return this.roots().roots.find(({ Active }) => Active);
  }

  providerState(id: string): CaProviderState | undefined {
    return readCaProviderState(this.#deps.store, id);
  }

  /** Acts as check-and-set if `ModifyIndex` is set. */
  async setConfig(config: CaConfiguration): Promise<void> {
    await this.#propose({ Op: "set-config", Config: config });
  }

  async setProviderState(state: Partial<CaProviderState> & { readonly ID: string }): Promise<void> {
    const empty = { PrivateKey: "", RootCert: "", IntermediateCert: "", CreateIndex: 0, ModifyIndex: 0 };
    await this.#propose({ Op: "set-provider-state", ProviderState: { ...empty, ...state } });
  }

  async deleteProviderState(id: string): Promise<void> {
    const empty = { PrivateKey: "", RootCert: "", IntermediateCert: "", CreateIndex: 0, ModifyIndex: 0 };
    await this.#propose({ Op: "delete-provider-state", ProviderState: { ...empty, ID: id } });
  }

  /** Allocates a cluster-unique serial number. */
  async nextSerial(): Promise<number> {
    return Number(await this.#propose({ Op: "increment-provider-serial" }));
  }

  /** Replaces all roots, with check-and-set on `index`. */
  async setRoots(roots: readonly CaRoot[], index: number): Promise<void> {
    await this.#propose({ Op: "set-roots", Index: index, Roots: roots });
  }

  /** Atomically replaces the roots and the configuration, with check-and-set on both. */
  async setRootsAndConfig(o: {
    readonly roots: readonly CaRoot[];
    readonly index: number;
    readonly config: CaConfiguration;
  }): Promise<void> {
    await this.#propose({ Op: "set-roots-config", Index: o.index, Roots: o.roots, Config: o.config });
  }

  /** Allocates the Raft index of a new leaf certificate. */
  async nextLeafIndex(): Promise<number> {
    const { consensus, datacenter } = this.#deps;
    return Number(await proposeCaLeaf(consensus, datacenter));
  }

  async #propose(request: Partial<CaRequest>): Promise<unknown> {
    if (this.#isDeposed) throw new NotLeaderError();
    const { Config } = request;
    const origin =
      Config && !hasRefusedChange(this.config()?.Config ?? {}, Config.Config ?? {}) ? "copy" : "input";
    let result: unknown;
    try {
      result = await proposeCa(this.#deps.consensus, request, origin);
    } catch (error) {
      if (!isRefusedBeforeLog(error)) this.#hasUnsettledWrite = true;
      throw error;
    }
    if (result instanceof Refusal) throw new CaError(result.text);
    return result;
  }
}

/** After any other error, such as a full disk's or etcd's alarm, a proposal may still be applied. */
function isRefusedBeforeLog(error: unknown): boolean {
  if (error instanceof RpcError) return true;
  return error instanceof ProconsulError && ["raft-refused", "etcd-refused"].includes(error.code);
}

/** Leaders write the stored settings back with their own additions. The limits on new values apply only to those. */
function hasRefusedChange(stored: JsonObject, wanted: JsonObject): boolean {
  const changed = Object.entries(wanted).filter(([name, value]) => !isSameValue(stored[name], value));
  try {
    normalized(Object.fromEntries(changed), "depth");
    return false;
  } catch (error) {
    if (error instanceof DecodeError) return true;
    throw error;
  }
}

/**
 * Announces a monitor with a KV entry that its session holds. The entry vanishes when gossip declares the agent dead,
 * or when the agent cannot renew the session, and the other monitors then take over.
 */
import { parseSessionTtlMin } from "../../domain/errors/match.ts";
import { pause } from "../../lib/async/pause.ts";
import { messageOf } from "../../lib/errors.ts";
import { gossipCheckId } from "../../domain/well-known-names.ts";
import { monitorKey } from "../../wire/external/monitors.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { sessionApply, sessionRenew, txnApply } from "../../wire/rpc/methods.ts";
import { ExternalMonitor } from "../../wire/structs/external-checks.ts";
import { DirEntry } from "../../wire/kv/structs.ts";
import { Session, SessionRequest, SessionSpecificRequest } from "../../wire/sessions/structs.ts";
import { TxnKVOp, TxnOp, TxnRequest } from "../../wire/txn/structs.ts";
import { requestFields, type MonitorDeps } from "./deps.ts";

/** Servers end a session after twice its TTL. */
const sessionTtl = "10s";
const renewIntervalMs = 3_000;
/** Interval at which a monitor without a state is asked again. */
const waitMs = 250;

interface MonitorState {
  /** The stored entries under the KV path. */
  readonly entries: readonly DirEntry[];
  readonly problem: string;
}

export class Membership {
  readonly #deps: MonitorDeps;
  #session = "";
  #ttl = sessionTtl;
  #lastError = "";

  constructor(deps: MonitorDeps) {
    this.#deps = deps;
  }

  /** Returns the own entry, if this monitor's session holds it. */
  ownEntry(entries: readonly DirEntry[]): DirEntry | undefined {
    const { Key, Session: id } = this.#entry();
    return entries.find((entry) => entry.Key === Key && id !== "" && entry.Session === id);
  }

  /** Returns an operation that fails unless this monitor is still a member. */
  fence(): TxnOp {
    return TxnOp.make({ KV: TxnKVOp.make({ Verb: "check-session", DirEnt: this.#entry() }) });
  }

  /** Keeps the entry until `signal` aborts, then removes it. Never rejects. */
  async run(current: () => MonitorState | undefined, signal: AbortSignal): Promise<void> {
    const { clock } = this.#deps;
    while (!signal.aborted) {
      const state = current();
      if (state !== undefined) await this.#refresh(state, signal);
      await pause(clock, state === undefined ? waitMs : renewIntervalMs, signal);
    }
    if (this.#session === "") return;
    await this.#apply("destroy", Session.make({ ID: this.#session })).catch((error: unknown) =>
      this.#deps.log.debug("failed to destroy the session", { error: messageOf(error) }),
    );
  }

  async #refresh({ entries, problem: Problem }: MonitorState, signal: AbortSignal): Promise<void> {
    const { config, nodeName: Node } = this.#deps;
    const { nodeMeta: NodeMeta, allowedNetworks: AllowedNetworks } = config;
    const value = ExternalMonitor.json({ Node, NodeMeta, AllowedNetworks, Problem });
    try {
      await this.#renew();
      const stored = this.ownEntry(entries)?.Value ?? undefined;
      if (!signal.aborted && new TextDecoder().decode(stored) !== value) await this.#announce(value);
      this.#lastError = "";
    } catch (error) {
      this.#failed(messageOf(error));
    }
  }

  async #renew(): Promise<void> {
    const { rpc, nodeName: Node } = this.#deps;
    if (this.#session !== "") {
      const request = SessionSpecificRequest.make({
        ...requestFields(this.#deps),
        SessionID: this.#session,
      });
      if (((await rpc.call(sessionRenew, request)).Sessions ?? []).length > 0) return;
      this.#session = "";
    }
    const fields = { Name: "external checks", Node, Behavior: "delete", NodeChecks: [gossipCheckId] };
    this.#session = await this.#apply("create", Session.make({ ...fields, TTL: this.#ttl }));
  }

  /** Deletes first, because the session of this agent's previous process may still hold the key. */
  async #announce(value: string): Promise<void> {
    const DirEnt = { ...this.#entry(), Value: new TextEncoder().encode(value) };
    const Ops = ["delete", "lock"].map((Verb) => TxnOp.make({ KV: TxnKVOp.make({ Verb, DirEnt }) }));
    const { Errors } = await this.#deps.rpc.call(
      txnApply,
      TxnRequest.make({ ...requestFields(this.#deps), Ops }),
    );
    if (Errors?.[0] !== undefined) throw new RpcError(Errors[0].What);
  }

  #failed(error: string): void {
    // The servers' `session_ttl_min` is above the default.
    this.#ttl = parseSessionTtlMin(error) ?? this.#ttl;
    if (error !== this.#lastError) {
      this.#deps.log.warn("cannot take part in external checks, will retry", { error });
    }
    this.#lastError = error;
  }

  #apply(Op: string, session: Session): Promise<string> {
    return this.#deps.rpc.call(
      sessionApply,
      SessionRequest.make({ ...requestFields(this.#deps), Op, Session: session }),
    );
  }

  #entry(): DirEntry {
    const { config, nodeName } = this.#deps;
    return DirEntry.make({ Key: monitorKey(config.kvPath, nodeName), Session: this.#session });
  }
}

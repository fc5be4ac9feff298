/**
 * Commands that touch many rows, on servers that pause at each of their steps.
 *
 * The state that readers see is compared at every pause with that before the command. Clients also read through the
 * endpoints, and must find each tree whole or absent. Every third server never pauses, so the comparison of the
 * servers' states also compares a run with pauses to one without.
 */
import { NodeService } from "../../../src/wire/definitions/service.ts";
import { DirEntry, KeyRequest, KVSRequest } from "../../../src/wire/kv/structs.ts";
import {
  catalogDeregister,
  catalogRegister,
  kvsApply,
  kvsList,
  sessionApply,
  txnApply,
} from "../../../src/wire/rpc/methods.ts";
import { Session, SessionRequest } from "../../../src/wire/sessions/structs.ts";
import { DeregisterRequest, RegisterRequest } from "../../../src/wire/structs/catalog.ts";
import { TxnKVOp, TxnOp, TxnRequest } from "../../../src/wire/txn/structs.ts";
import type { Rpc } from "../../../src/wire/rpc/method.ts";
import { pauseMs } from "./check.ts";
import { Violation } from "../../raft/violation.ts";
import { anyServer, type AclWorldDeps } from "../acl-world.ts";
import { utf8ByteString } from "../../../src/lib/bytes/byte-string.ts";

const treeSize = 6;
const prefix = utf8ByteString("long/");
const thinkMs = 150;

interface ScenarioDeps extends AclWorldDeps {
  failed(error: Error): void;
}

export class LongCommandScenario {
  /** Reads that found a whole tree. */
  treeCount = 0;
  readonly #deps: ScenarioDeps;
  readonly #common: { readonly Datacenter: string; readonly Token: string };
  #isStopped = false;
  #runningCount = 0;

  constructor(deps: ScenarioDeps, Token: string) {
    this.#deps = deps;
    this.#common = { Datacenter: "dc1", Token };
    const repeat = (step: (rpc: Rpc) => Promise<unknown>, delayMs: number): void =>
      void this.#repeat(step, delayMs).catch((error: unknown) => deps.failed(error as Error));
    repeat((rpc) => this.#write(rpc), thinkMs);
    repeat((rpc) => this.#read(rpc), 8 * pauseMs);
  }

  /** Stops the clients, and says so while they are busy. */
  finish(): string | undefined {
    this.#isStopped = true;
    return this.#runningCount === 0 ? undefined : "the clients of long commands are busy";
  }

  async #repeat(step: (rpc: Rpc) => Promise<unknown>, delayMs: number): Promise<void> {
    const { sleep, done } = anyServer(this.#deps);
    this.#runningCount += 1;
    while (!this.#isStopped) {
      await done(step);
      await sleep(1 + this.#deps.rng.below(delayMs));
    }
    this.#runningCount -= 1;
  }

  /** Replaces the tree with keys that a session holds, on a node with services. Then removes it in some way. */
  async #write(rpc: Rpc): Promise<void> {
    const common = this.#common;
    const Node = "long";
    await rpc.call(catalogRegister, RegisterRequest.make({ ...common, Node, Address: "10.9.9.8" }));
    const session = Session.make({ Node, Behavior: "delete" });
    const ID = await rpc.call(
      sessionApply,
      SessionRequest.make({ ...common, Op: "create", Session: session }),
    );
    const kv = (Verb: string, key: string): TxnOp =>
      TxnOp.make({
        KV: TxnKVOp.make({ Verb, DirEnt: DirEntry.make({ Key: utf8ByteString(key), Session: ID }) }),
      });
    const rows = Array.from({ length: treeSize }, (_, at) => [
      kv("lock", `${prefix}${at}`),
      TxnOp.make({ Service: { Verb: "set", Node, Service: NodeService.make({ Service: `long-${at}` }) } }),
    ]);
    await rpc.call(
      txnApply,
      TxnRequest.make({ ...common, Ops: [kv("delete-tree", prefix), ...rows.flat()] }),
    );
    const way = this.#deps.rng.below(3);
    if (way === 0)
      await rpc.call(
        kvsApply,
        KVSRequest.make({ ...common, Op: "delete-tree", DirEnt: DirEntry.make({ Key: prefix }) }),
      );
    if (way === 1)
      await rpc.call(
        sessionApply,
        SessionRequest.make({ ...common, Op: "destroy", Session: { ...session, ID } }),
      );
    else await rpc.call(catalogDeregister, DeregisterRequest.make({ ...common, Node }));
  }

  async #read(rpc: Rpc): Promise<void> {
    const request = KeyRequest.make({
      ...this.#common,
      Key: prefix,
      AllowStale: this.#deps.rng.chance(3, 4),
    });
    const entries = (await rpc.call(kvsList, request)).Entries ?? [];
    if (entries.length === 0) return;
    this.treeCount += 1;
    if (entries.length !== treeSize || new Set(entries.map(({ ModifyIndex }) => ModifyIndex)).size > 1)
      this.#deps.failed(
        new Violation(`isolation: a read found ${entries.length} of ${treeSize} keys, or two versions`),
      );
  }
}

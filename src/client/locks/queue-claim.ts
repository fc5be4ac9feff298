/** The claim of one item of a work queue, which is held like a lock. */
import { must } from "../../lib/assert.ts";
import { call } from "../http/api.ts";
import { readText, type HttpClient, type ReadOptions } from "../http/http-client.ts";
import { parseExactJson } from "../json/exact-json.ts";
import { flag, listOf } from "../json/reader.ts";
import { apiRoute } from "../http/route.ts";
import { durationParameter } from "../kv/coordination.ts";
import { kvRead, toPair, type KvPair } from "../kv/kv.ts";
import { sessionRenew } from "./session.ts";
import type { Attempt, AttemptOptions, HoldCheck, LockProtocol } from "./shared-lock.ts";

/** Returns the prefix of a queue's items. */
export function queuePrefix(name: string): string {
  const key = name.replace(/^\/+/u, "");
  return key === "" || key.endsWith("/") ? key : `${key}/`;
}

export class QueueClaim implements LockProtocol {
  readonly noun = "Lock";
  readonly hasLockDelay = false;
  readonly #client: HttpClient;
  readonly #prefix: string;
  #item: KvPair | undefined;
  #ack: "none" | "wanted" | "sent" | "done" = "none";

  constructor(client: HttpClient, prefix: string) {
    this.#client = client;
    this.#prefix = prefix;
  }

  get item(): KvPair {
    return must(this.#item, "an item was claimed");
  }

  /** Runs the lock's `release`, which then deletes the item. Returns false if the claim had ended. */
  async acknowledge(release: () => Promise<void>): Promise<boolean> {
    if (this.#ack === "none") this.#ack = "wanted";
    await release();
    return this.#ack === "done";
  }

  async attempt(session: string, { waitMs, signal }: AttemptOptions): Promise<Attempt> {
    const query = { session, wait: durationParameter(waitMs) };
    const reply = await this.#client.request({
      ...apiRoute("PUT /v1/queue/claim/{key}", { key: this.#prefix }),
      query,
      signal,
    });
    [this.#item] = listOf(toPair)(parseExactJson(await readText(reply.body)));
    return this.#item === undefined
      ? { kind: "refused", retry: "at-once" }
      : { kind: "held", token: this.#item.ModifyIndex };
  }

  async check(session: string, reading: ReadOptions): Promise<HoldCheck> {
    const { found, index } = await kvRead(this.#client, this.item.Key, reading);
    return {
      holds: found?.Session === session,
      index,
      reason: "its session was invalidated, or the item was deleted",
    };
  }

  async release(session: string, signal: AbortSignal): Promise<void> {
    if (this.#item === undefined) return;
    const request = { key: this.#item.Key, query: { session }, signal, to: flag };
    if (this.#ack === "none") return void (await call(this.#client, "PUT /v1/queue/release/{key}", request));
    const isRepeated = this.#ack === "sent";
    this.#ack = "sent";
    const isDeleted = await call(this.#client, "PUT /v1/queue/ack/{key}", request);
    if (isDeleted || (isRepeated && (await this.#wasAcknowledged(session, signal)))) this.#ack = "done";
  }

  /** Nobody else could claim the item while the session lives, so a request whose response was lost has deleted it. */
  async #wasAcknowledged(session: string, signal: AbortSignal): Promise<boolean> {
    const { found } = await kvRead(this.#client, this.item.Key, { consistent: true, signal });
    return found === undefined && (await sessionRenew(this.#client, session, signal)) !== undefined;
  }
}

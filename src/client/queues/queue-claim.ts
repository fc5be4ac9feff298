/** The claim of one item of a work queue, which is held like a lock. */
import * as wireQueues from "../../wire/queues/structs.ts";
import { limitReason } from "../../domain/queues.ts";
import { must } from "../../lib/assert.ts";
import { call } from "../http/api.ts";
import { UnsupportedError } from "../http/errors.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import { RequestTimeout } from "../http/request-timeout.ts";
import { pickOf } from "../json/derive.ts";
import { flag, listOf, text, type Read } from "../json/reader.ts";
import { apiRoute } from "../http/route.ts";
import { durationParameter } from "../http/duration-parameter.ts";
import { noDelaysText, requiringQueues } from "./support.ts";
import { kvRead, toBytes } from "../kv/kv.ts";
import { isOutage } from "../locks/outage.ts";
import { sessionRenew, type SessionDeps } from "../sessions/session.ts";
import type { Attempt, AttemptOptions, HoldCheck, LockProtocol } from "../locks/shared-lock.ts";

const toItem = pickOf(wireQueues.ClaimedItem, {
  Key: true,
  Value: toBytes,
  ModifyIndex: true,
  LockIndex: true,
  Session: true,
  Attempts: true,
  MaxAttempts: true,
  Backoff: text,
  Reason: true,
});

/** `Backoff` is "" if the queue has no settings. An older agent sends no `Attempts`, but `LockIndex` equals it. */
export type ClaimedItem = Read<typeof toItem>;

/** A failed attempt. */
export interface Failure {
  readonly reason?: string | undefined;
  /** Replaces the queue's backoff. */
  readonly delayMs?: number | undefined;
}

export const lostReason = "the worker lost its claim";
const releaseTimeoutMs = 10_000;

/** Returns the prefix of a queue's items. */
export function queuePrefix(name: string): string {
  const key = name.replace(/^\/+/u, "");
  return key === "" || key.endsWith("/") ? key : `${key}/`;
}

/** Serves one claim at a time. */
export class QueueClaim implements LockProtocol {
  readonly noun = "Lock";
  readonly hasLockDelay = false;
  readonly firstCheckMs = 100;
  readonly #client: HttpClient;
  readonly #clock: SessionDeps["clock"];
  readonly #prefix: string;
  #item: ClaimedItem | undefined;
  #ack: "none" | "wanted" | "sent" | "done" = "none";
  #failure: Failure = {};
  #earlyRelease: "none" | "sent" | "done" = "none";
  #isPending = false;

  constructor({ client, clock }: SessionDeps, prefix: string) {
    this.#client = client;
    this.#clock = clock;
    this.#prefix = prefix;
  }

  get item(): ClaimedItem {
    return must(this.#item, "an item was claimed");
  }

  /** True if the last claim got no response, so that the session may have an item. */
  get isPending(): boolean {
    return this.#isPending;
  }

  /** Runs the lock's `release`, which then deletes the item. Returns false if the claim had ended. */
  async acknowledge(release: () => Promise<void>): Promise<boolean> {
    if (this.#ack === "none") this.#ack = "wanted";
    await release();
    return this.#ack === "done";
  }

  /**
   * Sets the reason and the delay for the lock's `release`, which must follow. Sends a delay at once, and rejects if it
   * is refused. The claim then continues: a failed `release` would end the session, and so return the item too early.
   */
  async fail({ reason, delayMs }: Failure): Promise<void> {
    if (this.#ack !== "none" || this.#earlyRelease !== "none") return;
    const { Attempts, Backoff, Session } = this.item;
    this.#failure = { reason };
    if (delayMs === undefined || (delayMs <= 0 && Backoff === "")) return;
    if (Attempts === 0) throw new UnsupportedError(noDelaysText);
    this.#failure = { reason, delayMs };
    this.#earlyRelease = "sent";
    try {
      using timeout = new RequestTimeout(this.#clock, new AbortController().signal, releaseTimeoutMs);
      await this.release(Session, timeout.signal);
      this.#earlyRelease = "done";
    } catch (error) {
      // The lock's `release` retries.
      if (isOutage(error)) return;
      this.#failure = { reason };
      this.#earlyRelease = "none";
      throw error;
    }
  }

  async attempt(session: string, { waitMs, signal }: AttemptOptions): Promise<Attempt> {
    this.#item = undefined;
    this.#ack = "none";
    this.#failure = {};
    this.#earlyRelease = "none";
    this.#isPending = true;
    const reply = await requiringQueues(
      this.#client.exactJson({
        ...apiRoute("PUT /v1/queue/claim/{key}", { key: this.#prefix }),
        query: { session, wait: durationParameter(waitMs) },
        signal,
      }),
    );
    const [item] = listOf(toItem)(reply);
    this.#item = item;
    this.#isPending = false;
    return item === undefined
      ? { kind: "refused", retry: "at-once" }
      : { kind: "held", token: item.ModifyIndex };
  }

  async check(session: string, reading: ReadOptions): Promise<HoldCheck> {
    const { found, index } = await kvRead(this.#client, this.item.Key, reading);
    return {
      holds: found?.Session === session || this.#earlyRelease !== "none",
      index,
      reason: "its session was invalidated, or the item was deleted",
    };
  }

  async release(session: string, signal: AbortSignal): Promise<void> {
    if (this.#item === undefined || this.#earlyRelease === "done") return;
    const request = { key: this.#item.Key, query: { session }, signal, to: flag };
    if (this.#ack === "none") {
      const { reason, delayMs } = this.#failure;
      const query = { session, reason: reason && limitReason(reason), delay: durationParameter(delayMs) };
      return void (await call(this.#client, "PUT /v1/queue/release/{key}", { ...request, query }));
    }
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

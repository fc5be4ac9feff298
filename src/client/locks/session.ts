/** Creates, renews and destroys sessions. */
import { parseGoDurationMs } from "../../lib/go/duration.ts";
import type { Clock } from "../../lib/clock.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { pause } from "../../lib/async/pause.ts";
import { readJson, type HttpClient } from "../http/http-client.ts";
import { RequestTimeout } from "../http/request-timeout.ts";
import { textField, toList, toRecord } from "../json/shape.ts";

export interface NewSession {
  readonly name: string;
  /** A Go duration: the session ends unless it is renewed that often. */
  readonly ttl: string;
  /** Fate of held keys on invalidation; the agent's default is "release". */
  readonly behavior?: "release" | "delete";
  /** Node to bind to, without health checks. If absent, the agent's own node with its health check. */
  readonly node?: string;
  /** Go duration for which a key cannot be acquired after its holder is lost; the agent's default is 15 s. */
  readonly lockDelay?: string | undefined;
}

/** Creates a session and returns its ID. */
export async function sessionCreate(client: HttpClient, session: NewSession): Promise<string> {
  const reply = await client.json({
    method: "PUT",
    path: "/v1/session/create",
    json: {
      Name: session.name,
      TTL: session.ttl,
      ...(session.behavior === undefined ? {} : { Behavior: session.behavior }),
      ...(session.lockDelay === undefined ? {} : { LockDelay: session.lockDelay }),
      ...(session.node === undefined ? {} : { Node: session.node, Checks: [], NodeChecks: [] }),
    },
  });
  return textField(toRecord(reply), "ID");
}

/** Renews a session; its TTL, or `undefined` if it has ended. */
export async function sessionRenew(
  client: HttpClient,
  id: string,
  signal?: AbortSignal,
): Promise<string | undefined> {
  const reply = await client.request({
    method: "PUT",
    path: `/v1/session/renew/${id}`,
    accept: [200, 404],
    ...(signal === undefined ? {} : { signal }),
  });
  if (reply.status === 404) return undefined;
  const [first] = toList(await readJson(reply.body));
  return first === undefined ? undefined : textField(toRecord(first), "TTL");
}

export async function sessionDestroy(client: HttpClient, id: string, signal?: AbortSignal): Promise<void> {
  const path = `/v1/session/destroy/${id}` as const;
  await client.send({ method: "PUT", path, ...(signal === undefined ? {} : { signal }) });
}

const retryMs = 1_000;
/** Timeout for destroying a session. If it elapses, the TTL ends the session. */
const destroyMs = 5_000;

/** Dependencies of `RenewedSession`. */
export interface SessionDeps {
  readonly client: HttpClient;
  readonly clock: Clock;
}

/**
 * A session renewed every TTL / 2, with retries every second. It counts as expired after a TTL without a response,
 * since the servers may have released its locks.
 */
export class RenewedSession {
  readonly id: string;
  readonly #deps: SessionDeps;
  readonly #over = new AbortController();
  readonly #expired = new AbortController();
  readonly #renewing: Promise<void>;
  /** The agent reported that the session does not exist. */
  #isGone = false;

  private constructor(deps: SessionDeps, id: string, ttl: string) {
    this.#deps = deps;
    this.id = id;
    this.#renewing = this.#renew(parseGoDurationMs(ttl));
  }

  /** Creates a session and starts renewing it. Rejects like `sessionCreate`. */
  static async open(deps: SessionDeps, session: NewSession): Promise<RenewedSession> {
    return new RenewedSession(deps, await sessionCreate(deps.client, session), session.ttl);
  }

  /** Aborts when the session is invalidated, or no renewal has succeeded for a whole TTL. */
  get expired(): AbortSignal {
    return this.#expired.signal;
  }

  /** Stops renewing and destroys the session, best effort. Otherwise its TTL ends it. */
  async end(): Promise<void> {
    this.#over.abort();
    await this.#renewing;
    if (this.#isGone) return;
    const { client, clock } = this.#deps;
    const late = new AbortController();
    const timer = clock.after(destroyMs, () => late.abort());
    await unlessItFails(sessionDestroy(client, this.id, late.signal));
    timer[Symbol.dispose]();
  }

  async #renew(initialTtlMs: number): Promise<void> {
    const { client, clock } = this.#deps;
    const { signal } = this.#over;
    let ttlMs = initialTtlMs;
    let waitMs = ttlMs / 2;
    let renewedMs = clock.monotonicMs();
    const leftMs = (): number => Math.max(0, renewedMs + ttlMs - clock.monotonicMs());
    while (!signal.aborted) {
      await pause(clock, waitMs, signal);
      if (signal.aborted) return;
      const sentMs = clock.monotonicMs();
      using timeout = new RequestTimeout(clock, signal, leftMs());
      const renewal = sessionRenew(client, this.id, timeout.signal);
      const outcome = await unlessItFails(renewal.then((ttl) => ({ ttl })));
      if (signal.aborted) return;
      if (outcome === undefined) {
        if (leftMs() <= 0) {
          this.#expired.abort();
          return;
        }
        waitMs = Math.min(retryMs, ttlMs / 2, leftMs());
        continue;
      }
      renewedMs = sentMs;
      if (outcome.ttl === undefined) {
        this.#isGone = true;
        this.#expired.abort();
        return;
      }
      // The server may have set another TTL.
      ttlMs = outcome.ttl === "" ? ttlMs : parseGoDurationMs(outcome.ttl);
      waitMs = ttlMs / 2;
    }
  }
}

/** Awaits `work`; `undefined` on a `ProconsulError`. */
async function unlessItFails<Value>(work: Promise<Value>): Promise<Value | undefined> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof ProconsulError) return undefined;
    throw error;
  }
}

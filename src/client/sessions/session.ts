/** Creates, renews and destroys sessions. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import * as wireSession from "../../wire/sessions/structs.ts";
import * as wireCommon from "../../wire/structs/common.ts";
import * as wireCatalog from "../../wire/structs/catalog.ts";
import { call, send } from "../http/api.ts";
import { parseGoDurationMs } from "../../lib/go/duration.ts";
import type { BaseClock } from "../../lib/clock.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { pause } from "../../lib/async/pause.ts";
import { readJson, type HttpClient } from "../http/http-client.ts";
import { RequestTimeout } from "../http/request-timeout.ts";
import { toList } from "../json/shape.ts";
import { apiRoute } from "../http/route.ts";
import { pickOf, readerOf } from "../json/derive.ts";
import { listOf } from "../json/reader.ts";
import { consulService } from "../../domain/well-known-names.ts";
import { defaultNamespace } from "../../domain/namespaces.ts";

const toInstance = pickOf(wireCatalog.CheckServiceNode, { Node: { Node: true } });
const toCreated = readerOf(wireCommon.CreatedId);
const toRenewed = pickOf(wireSession.Session, { TTL: true });

export interface NewSession {
  readonly name: string;
  /** A Go duration: the session ends unless it is renewed that often. */
  readonly ttl: string;
  /** Fate of held keys on invalidation; the agent's default is "release". */
  readonly behavior?: "release" | "delete";
  /** Node to bind to, without health checks. If absent, the agent's own node with its health check. */
  readonly node?: string;
  /** False omits the health check of the agent's node, so that the session outlasts the node's failure. */
  readonly hasNodeChecks?: boolean;
  /** Go duration for which a key cannot be acquired after its holder is lost; the agent's default is 15 s. */
  readonly lockDelay?: string | undefined;
}

/**
 * Creates a session and returns its ID. Another datacenter does not know the agent's node, so a session there is bound
 * to one of its servers, and relies on its TTL.
 */
export async function sessionCreate(
  client: HttpClient,
  session: NewSession,
  signal?: AbortSignal,
): Promise<string> {
  try {
    return await requestSession(client, session, signal);
  } catch (error) {
    const mayBeRemote = client.datacenter !== undefined && session.node === undefined;
    if (!mayBeRemote || !hasCode(error, codes.missingNode)) throw error;
    const node = await findServerNode(client, signal);
    if (node === undefined) throw error;
    return requestSession(client, { ...session, node }, signal);
  }
}

async function findServerNode(client: HttpClient, signal?: AbortSignal): Promise<string | undefined> {
  const [row] = await call(client, "GET /v1/health/service/{service}", {
    service: consulService,
    query: { passing: "1", ...(client.namespace === undefined ? {} : { ns: defaultNamespace }) },
    to: listOf(toInstance),
    ...(signal === undefined ? {} : { signal }),
  });
  return row?.Node.Node;
}

async function requestSession(
  client: HttpClient,
  session: NewSession,
  signal?: AbortSignal,
): Promise<string> {
  const reply = await call(client, "PUT /v1/session/create", {
    to: toCreated,
    json: {
      Name: session.name,
      TTL: session.ttl,
      ...(session.behavior === undefined ? {} : { Behavior: session.behavior }),
      ...(session.lockDelay === undefined ? {} : { LockDelay: session.lockDelay }),
      ...(session.node === undefined ? {} : { Node: session.node }),
      ...(session.node === undefined && session.hasNodeChecks !== false
        ? {}
        : { Checks: [], NodeChecks: [] }),
    },
    ...(signal === undefined ? {} : { signal }),
  });
  return reply.ID;
}

/** Renews a session; its TTL, or `undefined` if it has ended. */
export async function sessionRenew(
  client: HttpClient,
  id: string,
  signal?: AbortSignal,
): Promise<string | undefined> {
  const reply = await client.request({
    ...apiRoute("PUT /v1/session/renew/{id}", { id }),
    accept: [200, 404],
    ...(signal === undefined ? {} : { signal }),
  });
  if (reply.status === 404) return undefined;
  const [first] = toList(await readJson(reply.body));
  return first === undefined ? undefined : toRenewed(first).TTL;
}

export async function sessionDestroy(client: HttpClient, id: string, signal?: AbortSignal): Promise<void> {
  await send(client, "PUT /v1/session/destroy/{id}", { id, ...(signal === undefined ? {} : { signal }) });
}

const retryMs = 500;
/** Timeout for destroying a session. If it elapses, the TTL ends the session. */
const destroyMs = 5_000;
/** Minimum timeout of a renewal, so that a short interval does not cancel every request to busy servers. */
const renewalTimeoutMsMin = 3_000;

/** Dependencies of `RenewedSession`. */
export interface SessionDeps {
  readonly client: HttpClient;
  readonly clock: BaseClock;
}

interface Renewing {
  /** Time between renewals. Defaults to half the TTL. */
  readonly intervalMs?: number | undefined;
  /** Cancels the creation. */
  readonly signal?: AbortSignal | undefined;
}

/** A session that is renewed, with retries, until it is ended or the servers report it gone. */
export class RenewedSession {
  readonly id: string;
  readonly #deps: SessionDeps;
  readonly #intervalMs: number;
  readonly #over = new AbortController();
  readonly #gone = new AbortController();
  readonly #renewing: Promise<void>;
  #confirmedMs: number;

  private constructor(deps: SessionDeps, id: string, timing: { sentMs: number; intervalMs: number }) {
    this.#deps = deps;
    this.id = id;
    this.#confirmedMs = timing.sentMs;
    this.#intervalMs = timing.intervalMs;
    this.#renewing = this.#keepRenewing();
  }

  /** Creates a session and starts renewing it. Rejects like `sessionCreate`. */
  static async open(deps: SessionDeps, session: NewSession, options: Renewing = {}): Promise<RenewedSession> {
    const { intervalMs = parseGoDurationMs(session.ttl) / 2, signal } = options;
    const sentMs = deps.clock.monotonicMs();
    return new RenewedSession(deps, await sessionCreate(deps.client, session, signal), {
      sentMs,
      intervalMs,
    });
  }

  /** Aborts when the servers report that the session does not exist. */
  get gone(): AbortSignal {
    return this.#gone.signal;
  }

  /** Time since the last successful renewal was sent. Its response may have been arbitrarily late. */
  get unconfirmedMs(): number {
    return this.#deps.clock.monotonicMs() - this.#confirmedMs;
  }

  /** Renews once. Rejects like `sessionRenew`. */
  async renew(): Promise<void> {
    const { client, clock } = this.#deps;
    const sentMs = clock.monotonicMs();
    using timeout = new RequestTimeout(
      clock,
      this.#over.signal,
      Math.max(renewalTimeoutMsMin, this.#intervalMs),
    );
    if ((await sessionRenew(client, this.id, timeout.signal)) === undefined) this.#gone.abort();
    else this.#confirmedMs = Math.max(this.#confirmedMs, sentMs);
  }

  /** Stops renewing, so that the TTL ends the session. */
  abandon(): void {
    this.#over.abort();
  }

  /** Stops renewing and destroys the session, best effort. Otherwise its TTL ends it. */
  async end(): Promise<void> {
    this.abandon();
    await this.#renewing;
    if (this.gone.aborted) return;
    const { client, clock } = this.#deps;
    using timeout = new RequestTimeout(clock, new AbortController().signal, destroyMs);
    await unlessItFails(sessionDestroy(client, this.id, timeout.signal));
  }

  async #keepRenewing(): Promise<void> {
    const { signal } = this.#over;
    for (let hasFailed = false; !this.gone.aborted;) {
      const waitMs = hasFailed ? Math.min(retryMs, this.#intervalMs) : this.#intervalMs - this.unconfirmedMs;
      await pause(this.#deps.clock, Math.max(1, waitMs), signal);
      if (signal.aborted) return;
      hasFailed = (await unlessItFails(this.renew().then(() => true))) === undefined;
    }
  }
}

/** Awaits `work`; `undefined` on a `ProconsulError`. */
export async function unlessItFails<Value>(work: Promise<Value>): Promise<Value | undefined> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof ProconsulError) return undefined;
    throw error;
  }
}

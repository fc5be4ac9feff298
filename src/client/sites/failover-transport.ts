/**
 * Transport to a site with several addresses.
 *
 * A read is hedged: it goes to the next address too once the previous one has failed or is slow, and the first good
 * reply wins. A write goes only to the address that has just answered a probe, and is never repeated.
 */
import { must } from "../../lib/assert.ts";
import { abortedError } from "../../lib/async/or-aborted.ts";
import { pauseOrChange } from "../../lib/async/pause.ts";
import type { BaseClock } from "../../lib/clock.ts";
import { DecodeError } from "../../lib/errors.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { authorityOf, readAll, replay } from "../http/http-client.ts";
import { apiRoute } from "../http/route.ts";
import { renderExchangeFailure } from "../http/transport-text.ts";
import type { HttpEndpoint, HttpReply, HttpRequest, HttpTransport } from "../http/transport.ts";
import { escapePath } from "../http/url.ts";

interface Agent {
  readonly endpoint: HttpEndpoint;
  readonly transport: HttpTransport;
}

interface FailoverOptions {
  readonly clock: BaseClock;
  /** Time in which the site must answer. All addresses are tried in its first half. */
  readonly timeoutMs: number;
  readonly pathPrefix: string;
}

type Result =
  /** A degraded reply is a server error, or says that the agent knows no leader. Another agent may do better. */
  | { readonly kind: "good" | "degraded"; readonly reply: HttpReply }
  | { readonly kind: "failed"; readonly error: unknown };

interface Attempt {
  readonly agent: Agent;
  readonly controller: AbortController;
  result?: Result;
}

const leaderRoute = apiRoute("GET /v1/status/leader");
const bufferedBytesMax = 1024 * 1024;
const degradedStatuses = [500, 502, 503, 504];

export class FailoverTransport implements HttpTransport {
  readonly #agents: readonly Agent[];
  readonly #clock: BaseClock;
  readonly #hedgeMs: number;
  readonly #leaderPath: string;
  /** The agent that answered last. */
  #preferred: Agent;

  constructor(agents: readonly Agent[], { clock, timeoutMs, pathPrefix }: FailoverOptions) {
    this.#agents = agents;
    this.#clock = clock;
    this.#hedgeMs = timeoutMs / 2 / agents.length;
    this.#leaderPath = escapePath(pathPrefix + leaderRoute.path);
    this.#preferred = must(agents[0], "a site has an address");
  }

  async send(request: HttpRequest): Promise<HttpReply> {
    if (request.method === "GET") return (await this.#read(request)).reply;
    const { agent } = await this.#read({
      ...request,
      method: "GET",
      target: this.#leaderPath,
      route: { path: leaderRoute.path, query: {} },
      body: undefined,
    });
    return sendTo(agent, request);
  }

  readonly lookupMs = (): number =>
    this.#agents.reduce((sum, { transport }) => sum + (transport.lookupMs?.() ?? 0), 0);

  close(): void {
    for (const { transport } of this.#agents) transport.close();
  }

  async #read(request: HttpRequest): Promise<{ readonly agent: Agent; readonly reply: HttpReply }> {
    const attempts = await this.#hedge(request);
    const winner = withResult(attempts, "good") ?? withResult(attempts, "degraded");
    for (const attempt of attempts) if (attempt !== winner) attempt.controller.abort();
    if (winner?.result !== undefined && winner.result.kind !== "failed") {
      this.#preferred = winner.agent;
      return { agent: winner.agent, reply: winner.result.reply };
    }
    throw request.signal?.aborted === true ? abortedError() : combinedError(attempts);
  }

  /** Returns once there is a good reply, or no reason to wait for one. */
  async #hedge(request: HttpRequest): Promise<readonly Attempt[]> {
    const { signal } = request;
    const waiting = [this.#preferred, ...this.#agents.filter((agent) => agent !== this.#preferred)];
    const attempts: Attempt[] = [];
    let notify = (): void => undefined;
    const watch = (wake: () => void): Disposable => {
      notify = wake;
      return { [Symbol.dispose]: () => undefined };
    };
    const pendingCount = (): number => attempts.filter(({ result }) => result === undefined).length;
    while (signal?.aborted !== true && withResult(attempts, "good") === undefined) {
      const agent = waiting.shift();
      if (agent !== undefined) attempts.push(this.#start(agent, request, () => notify()));
      const countBefore = pendingCount();
      if (countBefore === 0) break;
      // A degraded reply is better than the timeout of a frozen agent.
      const isLastWait = waiting.length === 0 && withResult(attempts, "degraded") !== undefined;
      const delayMs = waiting.length > 0 || isLastWait ? this.#hedgeMs : undefined;
      await pauseOrChange(watch, { clock: this.#clock, delayMs, signal });
      if (isLastWait && pendingCount() === countBefore) break;
    }
    return attempts;
  }

  #start(agent: Agent, request: HttpRequest, onResult: () => void): Attempt {
    const attempt: Attempt = { agent, controller: new AbortController() };
    const own = attempt.controller.signal;
    const signal = request.signal === undefined ? own : AbortSignal.any([own, request.signal]);
    const settle = (result: Result): void => {
      attempt.result = result;
      onResult();
    };
    this.#ask(agent, { ...request, signal }).then(settle, (error: unknown) =>
      settle({ kind: "failed", error }),
    );
    return attempt;
  }

  async #ask(agent: Agent, request: HttpRequest): Promise<Result> {
    const reply = await sendTo(agent, request);
    const { status } = reply;
    const isError = degradedStatuses.includes(status);
    if (!isError && request.route?.path !== leaderRoute.path) return { kind: "good", reply };
    const bytes = await readAll(reply.body, bufferedBytesMax);
    const isDegraded = isError || new TextDecoder().decode(bytes).trim() === '""';
    const buffered = { status, header: (name: string) => reply.header(name), body: replay([bytes]) };
    return { kind: isDegraded ? "degraded" : "good", reply: buffered };
  }
}

function withResult(attempts: readonly Attempt[], kind: Result["kind"]): Attempt | undefined {
  return attempts.find(({ result }) => result?.kind === kind);
}

async function sendTo({ endpoint, transport }: Agent, request: HttpRequest): Promise<HttpReply> {
  const Host = authorityOf(endpoint);
  try {
    return await transport.send({ ...request, headers: { ...request.headers, Host } });
  } catch (cause) {
    if (!(cause instanceof NetworkError)) throw cause;
    const reason = renderExchangeFailure(endpoint, cause);
    const message = reason.startsWith("dial ") ? reason : `${Host}: ${reason}`;
    throw new NetworkError(message, { errno: cause.errno, address: cause.address, cause });
  }
}

/** Rethrows the error of a bug. */
function combinedError(attempts: readonly Attempt[]): NetworkError {
  const reasons = attempts.flatMap(({ result }) => {
    if (result?.kind !== "failed") return [];
    if (result.error instanceof NetworkError || result.error instanceof DecodeError) {
      return result.error.message;
    }
    throw result.error;
  });
  const facts = { errno: "", address: undefined, cause: undefined };
  return new NetworkError(`all ${attempts.length} addresses failed: ${reasons.join("; ")}`, facts);
}

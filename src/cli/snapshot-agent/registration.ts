/** The snapshot agent's service and its two TTL checks. */
import type { ApiRequest } from "../../client/http/http-client.ts";
import { RequestTimeout } from "../../client/http/request-timeout.ts";
import { apiRoute } from "../../client/http/route.ts";
import { pause } from "../../lib/async/pause.ts";
import { millisecondNs, renderDuration } from "../../lib/duration.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { attempt, requestMsMax, type AgentDeps } from "./deps.ts";

export interface SavingState {
  readonly status: "passing" | "warning" | "critical";
  readonly output: string;
}

const ttl = "60s";
const heartbeatMs = 10_000;

/** Requests go one at a time, so that a heartbeat cannot revive a check that was just deregistered. */
export class Registration {
  readonly #deps: AgentDeps;
  readonly #id: string;
  /** Set while this instance leads. */
  #saving: (() => SavingState) | undefined;
  #isRegistered = false;
  #hasSavingCheck = false;
  #lastProblem = "";
  #queue: Promise<void> = Promise.resolve();

  constructor(deps: AgentDeps, id: string) {
    this.#deps = deps;
    this.#id = id;
  }

  /** Heartbeats until the agent stops. */
  async keepAlive(): Promise<void> {
    const { clock, stop } = this.#deps;
    while (!stop.aborted) {
      await this.sync();
      await pause(clock, heartbeatMs, stop);
    }
  }

  /** Registers the check of the backups or, with `undefined`, deregisters it. */
  setSaving(saving: (() => SavingState) | undefined): Promise<void> {
    this.#saving = saving;
    return this.sync();
  }

  /** Updates the checks. Logs a failure; the next heartbeat registers everything again. */
  sync(): Promise<void> {
    const { log, stop } = this.#deps;
    this.#queue = this.#queue.then(async () => {
      if (stop.aborted) return;
      const failure = await attempt(this.#update());
      const problem = failure instanceof ProconsulError ? failure.message : "";
      if (problem !== "") this.#isRegistered = false;
      if (problem !== "" && problem !== this.#lastProblem && !stop.aborted) {
        log.warn("Failed to update the service's checks", { error: problem });
      }
      this.#lastProblem = problem;
    });
    return this.#queue;
  }

  /** Removes the service with its checks. Rejects with a `ProconsulError`. */
  async deregister(): Promise<void> {
    await this.#queue;
    await this.#deps.login.client.send({
      ...apiRoute("PUT /v1/agent/service/deregister/{id}", { id: this.#id }),
      accept: [200, 404],
    });
  }

  async #update(): Promise<void> {
    const { service, deregister_after } = this.#deps.config.snapshot;
    const [aliveId, savingId] = [`${this.#id}:alive`, `${this.#id}:saving`];
    if (this.#isRegistered) await this.#send(apiRoute("PUT /v1/agent/check/pass/{id}", { id: aliveId }));
    else {
      const reaping = deregister_after > 0 && {
        DeregisterCriticalServiceAfter: renderDuration(deregister_after * millisecondNs),
      };
      const Check = {
        CheckID: aliveId,
        Name: "Consul Snapshot Agent Alive",
        TTL: ttl,
        Status: "passing",
        ...reaping,
      };
      await this.#send({
        ...apiRoute("PUT /v1/agent/service/register"),
        query: { "replace-existing-checks": "true" },
        json: { ID: this.#id, Name: service, Check },
      });
      this.#isRegistered = true;
      this.#hasSavingCheck = false;
    }

    const state = this.#saving?.();
    if (state === undefined) {
      if (this.#hasSavingCheck) {
        await this.#send(apiRoute("PUT /v1/agent/check/deregister/{id}", { id: savingId }));
      }
      this.#hasSavingCheck = false;
      return;
    }

    const check = {
      ID: savingId,
      ServiceID: this.#id,
      Name: "Consul Snapshot Agent Saving Snapshots",
      TTL: ttl,
      Status: state.status,
    };
    if (!this.#hasSavingCheck) await this.#send({ ...apiRoute("PUT /v1/agent/check/register"), json: check });
    this.#hasSavingCheck = true;

    await this.#send({
      ...apiRoute("PUT /v1/agent/check/update/{id}", { id: savingId }),
      json: { Status: state.status, Output: state.output },
    });
  }

  async #send(request: ApiRequest): Promise<void> {
    const { clock, login, stop } = this.#deps;

    using timeout = new RequestTimeout(clock, stop, requestMsMax);
    await login.client.send({ ...request, signal: timeout.signal });
  }
}

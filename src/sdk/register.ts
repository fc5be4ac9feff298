/** Registers a service instance and keeps it registered with TTL heartbeats. */
import { RequestTimeout } from "../client/http/request-timeout.ts";
import { isDenial } from "../domain/errors/match.ts";
import { pause } from "../lib/async/pause.ts";
import { messageOf } from "../lib/errors.ts";
import { ConsulError } from "./errors.ts";
import type { Exchange } from "./exchange.ts";
import { atExit } from "./exit-hooks.ts";
import { toConsulError } from "./failures.ts";
import { checkFields } from "./known-fields.ts";
import type { CallOptions } from "./options.ts";
import {
  defaultTtlMs,
  instanceIdOf,
  registrationApiOf,
  updateBodyOf,
  withUpdate,
  type Health,
  type RegistrationApi,
} from "./service-definition.ts";
import type { UpdatedService } from "./routes.schema.ts";
import type { RegisterOptions, Registration, Service } from "./service-types.ts";
import { backgroundClock, clock, notify } from "./runtime.ts";
import { waitForAgent } from "./wait-for-agent.ts";

const heartbeatsPerTtl = 3;
const retryMs = 1_000;
/** Minimum timeout of a heartbeat, so that a short TTL does not cancel every request to a busy agent. */
const timeoutMsMin = 5_000;

export async function register(
  exchange: Exchange,
  service: Service,
  options: RegisterOptions,
): Promise<Registration> {
  const instance = new RegisteredInstance(exchange, service, options);
  await instance.start();
  const deregister = (): Promise<void> => instance.deregister();
  return { id: instance.id, update: instance.update, deregister, [Symbol.asyncDispose]: deregister };
}

class RegisteredInstance {
  readonly id: string;
  readonly #exchange: Exchange;
  #service: Service;
  readonly #options: RegisterOptions;
  readonly #api: RegistrationApi;
  /** Unknown for a lease until it is registered. */
  #ids: ReturnType<RegistrationApi["idsOf"]>;
  readonly #intervalMs: number;
  readonly #stop = new AbortController();
  /** The heartbeat in flight. Deregistration waits for it, since it may register the instance again. */
  #sending: Promise<unknown> = Promise.resolve();
  /** The last update or repeated registration. Heartbeats do not wait for it. */
  #writing: Promise<unknown> = Promise.resolve();
  #deregistering: Promise<void> | undefined;
  #tracking: Disposable | undefined;
  #exitHook: Disposable | undefined;
  /** The credentials of the registration, with which the agent updates the catalog. */
  #caller = "";

  constructor(exchange: Exchange, service: Service, options: RegisterOptions) {
    this.id = instanceIdOf(service);
    this.#exchange = exchange;
    this.#service = service;
    this.#options = options;
    this.#api = registrationApiOf(service);
    this.#ids = this.#api.idsOf(this.id, undefined);
    this.#intervalMs = (service.ttlMs ?? defaultTtlMs) / heartbeatsPerTtl;
    if (!(this.#intervalMs > 0)) throw new TypeError("register: ttlMs must be a positive number");
  }

  async start(): Promise<void> {
    const { signal, token, namespace } = this.#options;
    signal?.throwIfAborted();
    const { lifetime } = this.#exchange;
    using scope = lifetime.scope({ stage: "intake", abort: () => this.#stop.abort() }, { signal });
    try {
      await waitForAgent(this.#exchange, { ...this.#options, signal: scope.signal }, async (limits) =>
        this.#register(await this.#probe(), { token, namespace, ...limits }),
      );
      scope.signal.throwIfAborted();
    } catch (error) {
      // The agent may have received the cancelled request.
      if (scope.signal.aborted) this.#onAbort();
      throw error;
    }
    this.#tracking = lifetime.add({ stage: "intake", stop: () => void this.#close() });
    signal?.addEventListener("abort", this.#onAbort);
    this.#installExitHook();
    void this.#sendHeartbeats();
  }

  #installExitHook(): void {
    const { token, namespace, deregisterOnExit = true } = this.#options;
    if (!deregisterOnExit || this.#ids === undefined) return;
    const id = this.#ids.deregister;
    const replaced = this.#exitHook;
    this.#exitHook = atExit({
      request: this.#exchange.describe(
        this.#api.deregisterPath.replace("{id}", () => id),
        { token, namespace },
      ),
      stop: () => this.#stop.abort(),
      run: () => this.deregister().catch(this.#report),
    });
    replaced?.[Symbol.dispose]();
  }

  readonly update: Registration["update"] = (changes, limits) =>
    this.#inOrder(async () => {
      checkFields(limits ?? {}, { signal: true, timeoutMs: true }, "update: unknown option");
      // Another process may have the ID by now.
      if (this.#stop.signal.aborted) {
        throw new ConsulError(`update: ${this.id} is deregistered`, { code: "NOT_FOUND" });
      }
      const { token, namespace } = this.#options;
      const parameters = { id: this.#ids?.deregister, body: updateBodyOf(changes) };
      const { value } = await this.#put(this.#api.updatePath, parameters, { token, namespace, ...limits });
      // The agent has the update in either case.
      this.#service = withUpdate(this.#service, value);
      const { SyncError = "" } = value as UpdatedService;
      if (SyncError === "") return;
      throw new ConsulError(
        `update: the agent has the update of ${this.id}, but the servers refused it: ${SyncError}`,
        {
          code: isDenial(SyncError) ? "PERMISSION_DENIED" : "BAD_REQUEST",
        },
      );
    });

  /** Keeps a registration with the former values from overtaking an update. */
  #inOrder(write: () => Promise<void>): Promise<void> {
    const result = this.#writing.then(write, write);
    this.#writing = result;
    return result;
  }

  deregister(): Promise<void> {
    this.#deregistering ??= this.#deregister().catch((error: unknown) => {
      // Lets the caller try again.
      this.#deregistering = undefined;
      throw error;
    });
    return this.#deregistering;
  }

  async #deregister(): Promise<void> {
    const { signal, token, namespace } = this.#options;
    this.#stop.abort();
    signal?.removeEventListener("abort", this.#onAbort);
    await this.#sending;
    try {
      // A lease whose registration was cancelled expires by itself.
      if (this.#ids !== undefined) {
        await this.#put(this.#api.deregisterPath, { id: this.#ids.deregister }, { token, namespace });
      }
    } catch (error) {
      if (!isNotFound(error)) throw error;
    }
    // Kept until now, in case the process exits without waiting.
    this.#untrack();
  }

  /** After a failure, the TTL ends the instance: the exit hook would only delay the exit. */
  async #close(): Promise<void> {
    await this.deregister().catch(this.#report);
    this.#untrack();
  }

  #untrack(): void {
    this.#exitHook?.[Symbol.dispose]();
    this.#tracking?.[Symbol.dispose]();
  }

  readonly #onAbort = (): void => void this.deregister().catch(this.#report);

  readonly #report = (error: unknown): void => {
    if (!(error instanceof ConsulError)) throw error;
    notify(this.#options.onError, error);
  };

  async #sendHeartbeats(): Promise<void> {
    const { signal } = this.#stop;
    let delayMs = this.#intervalMs;
    for (;;) {
      await pause(backgroundClock, delayMs, signal);
      const health = signal.aborted ? undefined : await this.#probe();
      if (health === undefined || signal.aborted) return;
      const sending = this.#heartbeat(health).then(
        () => this.#intervalMs,
        (error: unknown) => {
          this.#report(error);
          return Math.min(retryMs, this.#intervalMs);
        },
      );
      this.#sending = sending;
      delayMs = await sending;
    }
  }

  async #heartbeat(health: Health): Promise<void> {
    const options = {
      token: this.#options.token,
      namespace: this.#options.namespace,
      timeoutMs: Math.max(timeoutMsMin, this.#intervalMs),
    };
    try {
      await this.#put(this.#api.heartbeatPath, { id: this.#ids?.heartbeat, body: health }, options);
      if (this.#currentCaller() === this.#caller) return;
    } catch (error) {
      if (!isNotFound(error)) throw error;
    }
    // The token was rotated, the agent lost its state, or the instance was deregistered during an outage.
    await this.#inOrder(async () => {
      if (this.#stop.signal.aborted) return;
      await this.#register(health, options);
      // The hook holds the token, and a lease's ID follows the address that the agent sees.
      this.#installExitHook();
    });
  }

  async #register(health: Health, options: CallOptions): Promise<void> {
    const api = this.#api;
    const caller = this.#currentCaller();
    const { value } = await this.#put(
      api.registerPath,
      api.parameters(this.#service, this.id, health),
      options,
    );
    this.#ids = api.idsOf(this.id, value);
    this.#caller = caller;
  }

  #currentCaller(): string {
    try {
      return this.#exchange.caller(this.#options.token);
    } catch (error) {
      throw toConsulError(error, this.#exchange.call(`PUT ${this.#api.registerPath}`));
    }
  }

  #put(
    path: string,
    parameters: Readonly<Record<string, unknown>>,
    options: CallOptions,
  ): ReturnType<Exchange["request"]> {
    return this.#exchange.request({ method: "PUT", path, parameters }, options);
  }

  /** Runs the caller's health function with a timeout. Never rejects. */
  async #probe(): Promise<Health> {
    using done = new RequestTimeout(clock, this.#stop.signal);
    const late = async (): Promise<Health> => {
      await pause(clock, this.#intervalMs, done.signal);
      return { Status: "critical", Output: `health function took over ${Math.round(this.#intervalMs)} ms` };
    };
    return await Promise.race([healthOf(this.#service), late()]);
  }
}

async function healthOf({ health }: Service): Promise<Health> {
  try {
    const result: unknown = await health?.();
    if (result === false || result === "critical") return { Status: "critical", Output: "" };
    return { Status: result === "warning" ? result : "passing", Output: "" };
  } catch (error) {
    return { Status: "critical", Output: messageOf(error) };
  }
}

function isNotFound(error: unknown): boolean {
  return error instanceof ConsulError && error.code === "NOT_FOUND";
}

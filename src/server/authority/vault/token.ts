/**
 * Keeps a Vault token valid: renews its lease, and logs in again when the lease cannot be extended.
 *
 * Sources: Vault's documentation of tokens and of the token auth method's API; the lifetime watcher of its Go client.
 */
import { backoffMs, equalJitter } from "../../../lib/async/backoff.ts";
import { messageOf } from "../../../lib/errors.ts";
import { at, textAt } from "../../../lib/text/json-path.ts";
import { CaError } from "../ca-store.ts";
import type { LoginContext } from "./cloud-login.ts";
import { loginRequest } from "./login.ts";
import type { VaultLogin, VaultSettings } from "./settings.ts";
import { successJson, type SendToVault } from "./transport.ts";

interface Lease {
  /** 0 for a token that never expires; after a renewal, for one at its max TTL. */
  readonly ttlMs: number;
  /** False for batch tokens, among others. */
  readonly isRenewable: boolean;
}

/** Share of a lease after which it is refreshed. */
const refreshShare = 2 / 3;
const refreshDelayMinMs = 500;
const failureBackoff = { firstMs: 2_000, maxMs: 60_000 };
/** Within this time after a login, a 403 more likely comes from the policy than from the token. */
const recentLoginMs = 10_000;
const lookupPath = "auth/token/lookup-self";
const renewPath = "auth/token/renew-self";

export class VaultToken {
  readonly #context: LoginContext;
  readonly #settings: VaultSettings;
  readonly #send: SendToVault;
  #secret: string;
  #lease: Lease = { ttlMs: 0, isRenewable: false };
  #loggedInAtMs = 0;
  #loggingIn: Promise<void> | undefined;
  #timer: Disposable | undefined;

  /** `context.stopped` ends the renewals. */
  constructor(context: LoginContext, settings: VaultSettings, send: SendToVault) {
    this.#context = context;
    this.#settings = settings;
    this.#send = send;
    this.#secret = settings.token;
    context.stopped.addEventListener("abort", () => this.#timer?.[Symbol.dispose]());
  }

  get secret(): string {
    return this.#secret;
  }

  /** Logs in, or looks up the configured token. Rejects with a `ProconsulError`. */
  async start(): Promise<void> {
    const { login, namespace } = this.#settings;
    if (login !== undefined) return this.#logIn(login);
    const reply = await this.#send({ method: "GET", path: lookupPath, namespace }, this.#secret);
    this.#adopt(leaseOf(at(successJson(reply, lookupPath), "data"), "ttl"));
  }

  /** Handles a 403 for the token `denied`; true if there is another to try. Rejects if the login fails. */
  async replace(denied: string): Promise<boolean> {
    const { login, namespace } = this.#settings;
    if (login === undefined) return false;
    if (this.#context.deps.clock.monotonicMs() - this.#loggedInAtMs < recentLoginMs) {
      // A denial by policy must not cost a token, or a use of the secret ID, for every call.
      const { status } = await this.#send({ method: "GET", path: lookupPath, namespace }, denied);
      if (status !== 403) return denied !== this.#secret;
    }
    if (denied === this.#secret) await this.#logIn(login);
    return true;
  }

  /** Concurrent callers share one login. The old token stays in use until it succeeds. */
  #logIn(login: VaultLogin): Promise<void> {
    const logIn = async (): Promise<void> => {
      const { clock, log } = this.#context.deps;
      const { path, body } = await loginRequest(login, this.#context);
      const reply = await this.#send({ method: "PUT", path, namespace: this.#settings.namespace, body }, "");
      const auth = at(successJson(reply, path), "auth");
      const secret = textAt(auth, "client_token");
      if (secret === "") throw new CaError("login response did not return client token");
      if (this.#secret !== "") log.info("Successfully re-authenticated with Vault using auth method");
      this.#secret = secret;
      this.#loggedInAtMs = clock.monotonicMs();
      this.#adopt(leaseOf(auth, "lease_duration"));
    };
    this.#loggingIn ??= logIn().finally(() => {
      this.#loggingIn = undefined;
    });
    return this.#loggingIn;
  }

  #adopt(lease: Lease): void {
    this.#lease = lease;
    this.#timer?.[Symbol.dispose]();
    if (lease.ttlMs > 0 && (lease.isRenewable || this.#settings.login !== undefined)) {
      this.#schedule(Math.max(refreshDelayMinMs, lease.ttlMs * refreshShare), 0);
    }
  }

  #schedule(delayMs: number, failures: number): void {
    this.#timer?.[Symbol.dispose]();
    if (!this.#context.stopped.aborted) {
      this.#timer = this.#context.deps.clock.after(delayMs, () => void this.#refresh(failures));
    }
  }

  async #refresh(failures: number): Promise<void> {
    const { log, rng } = this.#context.deps;
    const { login } = this.#settings;
    const secret = this.#secret;
    try {
      await (login === undefined ? this.#renewConfigured() : this.#renewOrLogIn(login));
    } catch (error) {
      if (this.#context.stopped.aborted || secret !== this.#secret) return;
      log.error("Error renewing token for Vault provider", { error: messageOf(error), retries: failures });
      const jitter = equalJitter((limit) => rng.below(limit));
      this.#schedule(backoffMs(failureBackoff, failures, jitter), failures + 1);
    }
  }

  async #renewConfigured(): Promise<void> {
    const lease = await this.#renew();
    if (lease.ttlMs < this.#lease.ttlMs) {
      this.#context.deps.log.warn(
        "The Vault token nears its max TTL: use a periodic token or an AuthMethod",
        {
          expires_in: `${lease.ttlMs / 1_000}s`,
        },
      );
    }
    this.#adopt(lease);
  }

  async #renewOrLogIn(login: VaultLogin): Promise<void> {
    const { ttlMs, isRenewable } = this.#lease;
    const secret = this.#secret;
    const unrenewed = (error: unknown): undefined => {
      this.#context.deps.log.debug("Vault did not renew the token", { error: messageOf(error) });
    };
    const lease = isRenewable ? await this.#renew().catch(unrenewed) : undefined;
    if (this.#context.stopped.aborted || secret !== this.#secret) return;
    // A shorter lease than before was capped by the max TTL.
    if (lease !== undefined && lease.ttlMs >= ttlMs) this.#adopt(lease);
    else await this.#logIn(login);
  }

  async #renew(): Promise<Lease> {
    const call = { method: "PUT", path: renewPath, namespace: this.#settings.namespace, body: {} };
    return leaseOf(
      at(successJson(await this.#send(call, this.#secret), renewPath), "auth"),
      "lease_duration",
    );
  }
}

function leaseOf(fields: unknown, ttlName: "ttl" | "lease_duration"): Lease {
  return { ttlMs: (Number(at(fields, ttlName)) || 0) * 1_000, isRenewable: at(fields, "renewable") === true };
}

/** The `kubernetes` auth method: validates service account tokens with the TokenReview API. */
import type { Identity } from "../../acl/login/identity.ts";
import {
  invalidCaCertError,
  kubernetesSettings,
  reviewedAccount,
  ServiceAccountIdentities,
  tokenProblem,
  tokenReview,
  type KubernetesSettings,
} from "../../acl/login/kubernetes.ts";
import { LoginError } from "../../acl/login/method-error.ts";
import { messageOf, ProconsulError } from "../../lib/errors.ts";
import { withRetries, type RetryPolicy } from "../../lib/http-retry.ts";
import { ownValue } from "../../lib/own-value.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { jsonObject } from "../jwt/key-source.ts";
import type { LoginReply, LoginRequest } from "./login-http.ts";
import { isCertificatePem, type LoginDeps, type Validator } from "./login-validator.ts";

/** Limit of one call with all of its retries. */
const callMsMax = 10_000;
/** Source: Kubernetes' Go client. The backoff only spreads the logins that were throttled together. */
const retries: RetryPolicy = {
  retriesMax: 10,
  firstMs: 100,
  maxMs: 250,
  retryAfterMsMax: callMsMax,
  isTransient: ({ status, headers }) => status === 429 || (status >= 500 && "retry-after" in headers),
};
/** A retry with less time left would hide Kubernetes' reason behind a timeout. */
const attemptMsMin = 1_000;

export class KubernetesValidator implements Validator {
  readonly #identities = new ServiceAccountIdentities();
  readonly bindingSchema = this.#identities.bindingSchema;
  readonly #deps: LoginDeps;
  readonly #settings: KubernetesSettings;

  /** Throws `LoginError` for an invalid `Config`. */
  constructor(deps: LoginDeps, config: JsonObject | null) {
    this.#deps = deps;
    this.#settings = kubernetesSettings(config);
    if (!isCertificatePem(this.#settings.CACert)) throw invalidCaCertError();
  }

  /** No-op: an auth method may be configured before its cluster exists. */
  probe(): Promise<void> {
    return Promise.resolve();
  }

  async identify(token: string): Promise<Identity> {
    const problem = tokenProblem(token);
    if (problem !== undefined) throw new LoginError(`failed to parse and validate JWT: ${problem}`);
    const review = await this.#call("/apis/authentication.k8s.io/v1/tokenreviews", tokenReview(token));
    const account = reviewedAccount(review);
    const [namespace, name] = [account.namespace, account.name].map(encodeURIComponent);
    try {
      const found = await this.#call(`/api/v1/namespaces/${namespace}/serviceaccounts/${name}`);
      const subject = `system:serviceaccount:${account.namespace}:${account.name}`;
      const identity = { ...this.#identities.of(account, found), subject };
      const {
        MapNamespaces,
        ConsulNamespacePrefix: prefix,
        ConsulNamespaceOverrides: overrides,
      } = this.#settings;
      if (!MapNamespaces) return identity;
      return { ...identity, namespace: ownValue(overrides, account.namespace) ?? prefix + account.namespace };
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      throw new LoginError(`annotation lookup failed: ${messageOf(error)}`, { cause: error });
    }
  }

  async #call(path: string, body?: JsonObject): Promise<JsonObject> {
    const { address, ServiceAccountJWT } = this.#settings;
    const request = {
      method: body === undefined ? "GET" : "POST",
      url: `${address}${path}`,
      headers: {
        Authorization: `Bearer ${ServiceAccountJWT}`,
        Accept: "application/json",
        ...(body === undefined ? {} : { "Content-Type": "application/json" }),
      },
      body: body === undefined ? "" : JSON.stringify(body),
    };
    const reply = await this.#send(request);
    const found = jsonObject(reply.body);
    if (reply.status >= 200 && reply.status < 300) return found;
    // Errors are objects of kind Status.
    const { message } = found;
    const reason = typeof message === "string" && message !== "" ? message : `status ${reply.status}`;
    throw new LoginError(`Kubernetes refused: ${reason}`);
  }

  #send(request: LoginRequest): Promise<LoginReply> {
    const { clock, rng, http } = this.#deps;
    const deadlineMs = clock.monotonicMs() + callMsMax;
    return withRetries(
      () => http({ ...request, timeoutMs: deadlineMs - clock.monotonicMs() }, this.#settings.CACert),
      { ...retries, retriesBrokenConnection: request.method === "GET" },
      { clock, rng, endMs: deadlineMs - attemptMsMin },
    );
  }
}

/**
 * Holds one validator, with its provider's keys, for the current version of each auth method in use.
 *
 * A validator lives as long as its method, outside the retention budget: eviction would fail logins while the provider
 * is unreachable. Their number is at most twice that of the methods at the last sweep, or one.
 */
import { LoginError } from "../../acl/login/method-error.ts";
import { namespaceOf } from "../../domain/namespaces.ts";
import { joinName } from "../../domain/qualified-name.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { aclAuthMethods } from "../../state/acl/tables.ts";
import type { Scope } from "../../state/store/scope.ts";
import type { AclAuthMethod } from "../../wire/structs/acl.ts";
import type { ScopedContext, ServerContext } from "../context.ts";
import { AwsValidator } from "./login-aws.ts";
import { withoutErrorBodies, type LoginHttp } from "./login-http.ts";
import { JwtValidator } from "./login-jwt.ts";
import { KubernetesValidator } from "./login-kubernetes.ts";
import { OidcValidator } from "./login-oidc.ts";
import type { LoginDeps, Validator } from "./login-validator.ts";
import { isSameValue } from "../../lib/collections/same-value.ts";

type Open = (deps: LoginDeps, method: AclAuthMethod) => Validator;

const types: ReadonlyMap<string, Open> = new Map<string, Open>([
  ["aws-iam", (deps, { Config }) => new AwsValidator(deps, Config)],
  ["jwt", (deps, { Config }) => new JwtValidator(deps, Config)],
  ["kubernetes", (deps, { Config }) => new KubernetesValidator(deps, Config)],
  ["oidc", (deps, { Name, Config }) => new OidcValidator(deps, Name, Config)],
]);

/** The list from Consul CE; clients match on this string. */
const typesText = "[aws-iam jwt kubernetes]";

interface OpenMethod {
  readonly method: AclAuthMethod;
  readonly validator: Validator;
}

export class MethodValidators {
  readonly #http: LoginHttp;
  readonly #known = new Map<string, OpenMethod>();
  #sweepAtSize = 1;

  constructor(http: LoginHttp) {
    this.#http = http;
  }

  /** Creates a validator without holding it. Throws `LoginError` for an invalid auth method. */
  open(server: ServerContext, method: AclAuthMethod): Validator {
    const open = types.get(method.Type);
    if (open === undefined) throw new LoginError(`Type should be one of: ${typesText}`);
    const http = namespaceOf(method) === "" ? this.#http : withoutErrorBodies(this.#http);
    const rng = { below: (limit: number) => server.random(limit) };
    return open({ clock: server.clock, log: server.log.named("authmethod"), http, rng }, method);
  }

  /**
   * Returns the validator of a stored auth method. Throws `LoginError` if a newer version stored an unsupported
   * config.
   */
  of({ server, scope }: ScopedContext, method: AclAuthMethod): Validator {
    const name = joinName(method);
    // Compares content, because a snapshot may restore a different method with the same name and index.
    const known = this.#known.get(name);
    if (known !== undefined && isSameValue(known.method, method)) return known.validator;
    if (known === undefined && this.#known.size >= this.#sweepAtSize) this.#sweep(scope);
    try {
      const validator = this.open(server, method);
      this.#known.set(name, { method, validator });
      return validator;
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      const failure = `auth method validator for ${quoteGo(name)} could not be initialized`;
      throw new LoginError(`${failure}: ${error.message}`, { cause: error });
    }
  }

  /** Drops the validator of a deleted auth method by its qualified name. */
  forget(name: string): void {
    this.#known.delete(name);
  }

  /** Drops the validators of methods that went without `forget`: with a namespace, a restore or another leader. */
  #sweep(scope: Scope): void {
    const cluster = scope.unwatched("no reply depends on the other methods").cluster;
    for (const [key, { method }] of this.#known) {
      if (aclAuthMethods.get(cluster.in(namespaceOf(method)), method.Name) === undefined) {
        this.#known.delete(key);
      }
    }
    this.#sweepAtSize = 2 * this.#known.size;
  }
}

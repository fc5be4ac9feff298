/** Caches one validator, with its keys, for the current version of each auth method. */
import { LoginError } from "../../acl/login/method-error.ts";
import { namespaceOf } from "../../domain/namespaces.ts";
import { joinName } from "../../domain/qualified-name.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { AclAuthMethod } from "../../wire/structs/acl.ts";
import type { ServerContext } from "../context.ts";
import { AwsValidator } from "./login-aws.ts";
import { withoutErrorBodies, type LoginHttp } from "./login-http.ts";
import { JwtValidator } from "./login-jwt.ts";
import { KubernetesValidator } from "./login-kubernetes.ts";
import { OidcValidator } from "./login-oidc.ts";
import type { LoginDeps, Validator } from "./login-validator.ts";

type Open = (deps: LoginDeps, method: AclAuthMethod) => Validator;

const types: ReadonlyMap<string, Open> = new Map<string, Open>([
  ["aws-iam", (deps, { Config }) => new AwsValidator(deps, Config)],
  ["jwt", (deps, { Config }) => new JwtValidator(deps, Config)],
  ["kubernetes", (deps, { Config }) => new KubernetesValidator(deps, Config)],
  ["oidc", (deps, { Name, Config }) => new OidcValidator(deps, Name, Config)],
]);

/** The list from Consul CE; clients match on this string. */
const typesText = "[aws-iam jwt kubernetes]";

export class ValidatorCache {
  readonly #http: LoginHttp;
  readonly #known = new Map<string, { readonly method: string; readonly validator: Validator }>();

  constructor(http: LoginHttp) {
    this.#http = http;
  }

  /** Creates an uncached validator. Throws `LoginError` for an invalid auth method. */
  open({ clock, log }: ServerContext, method: AclAuthMethod): Validator {
    const open = types.get(method.Type);
    if (open === undefined) throw new LoginError(`Type should be one of: ${typesText}`);
    const http = namespaceOf(method) === "" ? this.#http : withoutErrorBodies(this.#http);
    return open({ clock, log: log.named("authmethod"), http }, method);
  }

  /**
   * Returns the cached validator of a stored auth method. Throws `LoginError` if a newer version stored an unsupported
   * config.
   */
  of(server: ServerContext, method: AclAuthMethod): Validator {
    const name = joinName(method);
    // Compares content, because a snapshot may restore a different method with the same name and index.
    const text = AclAuthMethod.json(method);
    const known = this.#known.get(name);
    if (known?.method === text) return known.validator;
    try {
      const validator = this.open(server, method);
      this.#known.set(name, { method: text, validator });
      return validator;
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      const errorPrefix = `auth method validator for ${quoteGo(name)} could not be initialized`;
      throw new LoginError(`${errorPrefix}: ${error.message}`, { cause: error });
    }
  }

  /** Evicts a deleted auth method by its qualified name. */
  forget(name: string): void {
    this.#known.delete(name);
  }
}

/** The `aws-iam` auth method: AWS identifies the signer of the presented request. */
import { AwsIdentities } from "../../acl/login/aws-identities.ts";
import type { EntityDetails } from "../../acl/login/aws-reply.ts";
import { readSignedLogin, type SignedRequest } from "../../acl/login/aws-request.ts";
import { awsSettings, checkTrusted, type AwsSettings } from "../../acl/login/aws-settings.ts";
import type { Identity, BindingSchema } from "../../acl/login/identity.ts";
import { LoginError } from "../../acl/login/method-error.ts";
import { backoffMs } from "../../lib/async/backoff.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { pause } from "../../lib/async/pause.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import type { LoginReply } from "./login-http.ts";
import type { LoginDeps, Validator } from "./login-validator.ts";

/** Caps `MaxRetries`, since a client is waiting and can retry the login itself. */
const retriesMax = 5;
const backoff = { firstMs: 500, maxMs: Infinity };
/** Maximum length of an AWS error body quoted in messages. */
const errorLengthMax = 1_000;

export class AwsValidator implements Validator {
  readonly bindingSchema: BindingSchema;
  readonly #identities: AwsIdentities;
  readonly #deps: LoginDeps;
  readonly #settings: AwsSettings;

  /** Throws `LoginError` for an invalid `Config`. */
  constructor(deps: LoginDeps, config: JsonObject | null) {
    this.#deps = deps;
    this.#settings = awsSettings(config);
    this.#identities = new AwsIdentities(this.#settings);
    this.bindingSchema = this.#identities.bindingSchema;
  }

  /** No-op: AWS only accepts signed requests. */
  probe(): Promise<void> {
    return Promise.resolve();
  }

  async identify(shown: string): Promise<Identity> {
    const { whoami, details: wanted } = readSignedLogin(shown, this.#settings);
    // Loaded lazily, since few servers need the XML parser.
    const { readCaller, readDetails } = await import("../../acl/login/aws-reply.ts");
    const caller = readCaller(await this.#send(whoami));
    let details: EntityDetails | undefined;
    if (wanted !== undefined) {
      details = readDetails(await this.#send(wanted), wanted.action);
      // Only the STS response authenticates the caller; the IAM response could describe another entity.
      if (details.id !== caller.id) throw new LoginError("unique id mismatch in login token");
    }
    checkTrusted(details?.arn ?? caller.arn, this.#settings);
    return { ...this.#identities.of(caller, details), subject: details?.arn ?? caller.arn };
  }

  async #send({ url, headers, body }: SignedRequest): Promise<string> {
    const retries = Math.min(retriesMax, this.#settings.MaxRetries);
    for (let attempt = 0; ; attempt += 1) {
      const isLast = attempt >= retries;
      try {
        const reply = await this.#deps.http({ method: "POST", url, headers, body }, "");
        if (isLast || (reply.status < 500 && reply.status !== 429)) return responseText(reply);
      } catch (error) {
        if (isLast && error instanceof NetworkError) {
          throw new LoginError(`error making request: ${error.message}`, { cause: error });
        }
        if (isLast || !(error instanceof NetworkError)) throw error;
      }
      await pause(this.#deps.clock, backoffMs(backoff, attempt));
    }
  }
}

function responseText({ status, contentType, body }: LoginReply): string {
  // AWS always responds with XML.
  if (!/^(?:text|application)\/xml\b/u.test(contentType)) throw new LoginError("response body is invalid");
  if (status !== 200) throw new LoginError(`received error code ${status}: ${body.slice(0, errorLengthMax)}`);
  return body;
}

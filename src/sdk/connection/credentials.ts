import { ClientUseError } from "../../client/http/errors.ts";
import { tokenHeader } from "../../client/http/token-rotation.ts";
import { parseToken } from "../../domain/token-text.ts";
import { DecodeError } from "../../lib/errors.ts";
import { decodeTextFile } from "../../lib/text/text-file.ts";
import type { ConsulOptions } from "../options.ts";
import { clock, variable } from "../runtime.ts";
import { readFile } from "./files.ts";

/** A token file is read again after this time. */
const cacheMs = 1_000;

/** Resolves the ACL token and basic authentication with the CLI's precedence. */
export class Credentials {
  readonly #options: ConsulOptions;
  #cached: { readonly token: string; readonly readMs: number } | undefined;
  #emptyPath: string | undefined;

  constructor(options: ConsulOptions) {
    this.#options = options;
  }

  /** Throws `ClientUseError` if the token file cannot be read and never could. */
  headers(callToken: string | undefined): Record<string, string> {
    const token = callToken ?? this.#defaultToken();
    const auth = variable("CONSUL_HTTP_AUTH");
    const pair = auth === undefined || auth.includes(":") ? auth : `${auth}:`;
    return {
      ...(token === "" ? {} : { [tokenHeader]: token }),
      ...(pair === undefined ? {} : { Authorization: `Basic ${new TextEncoder().encode(pair).toBase64()}` }),
    };
  }

  /** Like the token of `headers`, but bypasses the cache. */
  reload(callToken: string | undefined): string {
    return callToken ?? this.#defaultToken(0);
  }

  /** Returns the path of the token file if it has been empty at every read. */
  emptyFile(callToken: string | undefined): string | undefined {
    return callToken === undefined && this.#cached === undefined ? this.#emptyPath : undefined;
  }

  #defaultToken(ageMsMax = cacheMs): string {
    const { token, tokenFile = token === undefined ? variable("CONSUL_HTTP_TOKEN_FILE") : undefined } =
      this.#options;
    const stored = tokenFile === undefined ? "" : this.#read(tokenFile, ageMsMax);
    return stored === "" ? (token ?? variable("CONSUL_HTTP_TOKEN") ?? "") : stored;
  }

  /** Keeps the last token while the file is missing or empty, as it is during a replacement. */
  #read(path: string, ageMsMax: number): string {
    const readMs = clock.monotonicMs();
    const last = this.#cached;
    if (last !== undefined && readMs - last.readMs < ageMsMax) return last.token;
    let token = "";
    try {
      token = parseToken(decodeTextFile(readFile(path)), "it");
    } catch (cause) {
      if (last === undefined) {
        throw cause instanceof DecodeError
          ? new ClientUseError(`token file ${path}: ${cause.message}`)
          : cause;
      }
    }
    if (token === "" && last === undefined) {
      this.#emptyPath = path;
      return "";
    }
    this.#cached = { token: token === "" ? (last?.token ?? "") : token, readMs };
    return this.#cached.token;
  }
}

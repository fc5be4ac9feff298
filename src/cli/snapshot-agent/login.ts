/** The snapshot agent's client, with a fixed token or one from a login. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { logIn, logOut } from "../../client/acl/login.ts";
import { HttpClient, readAll } from "../../client/http/http-client.ts";
import { RequestTimeout } from "../../client/http/request-timeout.ts";
import type { ClientSettings } from "../../client/http/settings.ts";
import type { HttpReply, HttpRequest, HttpTransport } from "../../client/http/transport.ts";
import { pause } from "../../lib/async/pause.ts";
import { BackupError } from "../../ports/backup-store.ts";
import { ProconsulError } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { decodeNamedFile } from "../../lib/text/text-file.ts";
import type { CliHost } from "../host.ts";
import type { SnapshotAgentConfig } from "./config.ts";

export interface LoginDeps {
  readonly host: { readonly clock: CliHost["clock"]; readonly files: Pick<CliHost["files"], "read"> };
  readonly transport: HttpTransport;
  readonly settings: ClientSettings;
  readonly config: SnapshotAgentConfig["login"];
  readonly log: Log;
  readonly stop: AbortSignal;
}

/** An agent caches "not found" for the token TTL, by default 30 s. */
const replicationMs = 45_000;
const replicationRetryMs = 1_000;

interface Grant {
  readonly token: string;
  readonly atMs: number;
}

export class Login {
  /** Logs in on demand. Each request gets the current token, so a lock outlives the token that acquired it. */
  readonly client: HttpClient;
  readonly #deps: LoginDeps;
  #grant: Promise<Grant> | undefined;

  constructor(deps: LoginDeps) {
    const { transport, settings, config } = deps;
    this.#deps = deps;
    const withLogin = { send: (request: HttpRequest) => this.#send(request), close: () => undefined };
    this.client = new HttpClient(config.auth_method === "" ? transport : withLogin, settings);
  }

  /** Destroys the token of a login. Rejects with a `ProconsulError`. */
  async end(): Promise<void> {
    const { transport, settings } = this.#deps;
    const grant = await this.#grant;
    if (grant !== undefined) await logOut(new HttpClient(transport, { ...settings, token: grant.token }));
  }

  /** An unknown token is tried again if it is new, since it may not be replicated yet. An older one has expired. */
  async #send(request: HttpRequest): Promise<HttpReply> {
    const { host, transport, stop } = this.#deps;
    for (let isRenewed = false; ;) {
      const granting = (this.#grant ??= this.#logIn());
      const { token, atMs } = await granting;
      const reply = await transport.send({
        ...request,
        headers: { ...request.headers, "X-Consul-Token": token },
      });
      if (reply.status !== 403 && reply.status !== 500) return reply;

      const body = await readAll(reply.body);
      const refusal = {
        status: reply.status,
        header: (name: string) => reply.header(name),
        body: replay(body),
      };
      const isOver = stop.aborted || request.signal?.aborted === true;
      if (isOver || !hasCode(new TextDecoder().decode(body), codes.aclNotFound)) return refusal;

      if (host.clock.monotonicMs() - atMs < replicationMs) {
        await pause(host.clock, replicationRetryMs, stop);
        continue;
      }

      if (this.#grant === granting) this.#grant = undefined;
      if (isRenewed) return refusal;
      isRenewed = true;
    }
  }

  async #logIn(): Promise<Grant> {
    const { host, transport, settings, config, log, stop } = this.#deps;
    using timeout = new RequestTimeout(host.clock, stop, replicationMs);
    const bounded: HttpTransport = {
      send: (request) => transport.send({ ...request, signal: timeout.signal }),
      close: () => undefined,
    };
    try {
      // Read for each login: Kubernetes rotates the file.
      const bearer =
        config.bearer_token_file === ""
          ? config.bearer_token
          : decodeNamedFile(config.bearer_token_file, await host.files.read(config.bearer_token_file));
      const request = { AuthMethod: config.auth_method, BearerToken: bearer.trim(), Meta: config.meta };
      const token = await logIn(new HttpClient(bounded, { ...settings, token: "" }), request);
      log.info("Logged in", { auth_method: config.auth_method, accessor_id: token.AccessorID });
      return { token: token.SecretID, atMs: host.clock.monotonicMs() };
    } catch (error) {
      this.#grant = undefined;
      if (!(error instanceof ProconsulError)) throw error;
      throw new BackupError(`failed to log in: ${error.message}`, { cause: error });
    }
  }
}

async function* replay(body: Uint8Array): AsyncGenerator<Uint8Array> {
  yield body;
}

/** Runs a command in this process, with a host that reaches only one site and captures the output. */
import { ClientSettingsError, ClientUseError, TransportError } from "../../../../client/http/errors.ts";
import type { HttpReply, HttpRequest } from "../../../../client/http/transport.ts";
import { statusLeader } from "../../../../client/operator/status.ts";
import type { SiteCall } from "../../../../client/sites/ask-all.ts";
import { joinBytes } from "../../../../lib/bytes/join-bytes.ts";
import { ProconsulError } from "../../../../lib/errors.ts";
import { NetworkError } from "../../../../lib/errors/network-error.ts";
import { withoutUrlSecrets } from "../../../../lib/text/secret-text.ts";
import type { CliHost, OutputSink } from "../../../host.ts";
import type { LoadedSite } from "../load.ts";
import type { Invocation } from "./invocation.ts";
import { isRefusal } from "../../../../client/http/receipts.ts";

export interface SiteOutput {
  readonly exitCode: number;
  readonly stdout: Uint8Array;
  readonly stderr: Uint8Array;
}

export type WriteOutcome = "not-applied" | "applied" | "unknown";

export interface RunDeps {
  readonly host: CliHost;
  readonly invocation: Invocation;
  /** Bound on the replies of one site, and on its output. */
  readonly bytesMax: number;
  readonly interrupted: AbortSignal;
}

export class SiteRun {
  readonly #site: LoadedSite;
  readonly #deps: RunDeps;
  readonly #bytes = { received: 0, printed: 0 };
  #write: WriteOutcome = "not-applied";
  /** Reason why the command's output does not count, although it may have ended normally. */
  #failure: ProconsulError | undefined;

  constructor(site: LoadedSite, deps: RunDeps) {
    this.#site = site;
    this.#deps = deps;
  }

  get write(): WriteOutcome {
    return this.#write;
  }

  /** Rejects with a `ProconsulError` if the site did not answer, sent too much, or left a write's outcome unknown. */
  async run(call: Pick<SiteCall<unknown>, "signal" | "renew">): Promise<SiteOutput> {
    const { invocation, interrupted } = this.#deps;
    const signal = AbortSignal.any([call.signal, interrupted]);
    const isWrite = invocation.kind === "write";
    // A frozen site gets no write: it would apply it whenever it thaws.
    if (isWrite) await statusLeader(this.#site.client, { signal });

    const send = async (request: HttpRequest): Promise<HttpReply> => {
      const either = request.signal === undefined ? signal : AbortSignal.any([signal, request.signal]);
      const reply = await this.#send({ ...request, signal: either });
      // The mirror commands poll for some seconds after their write.
      if (isWrite) call.renew();
      return reply;
    };

    const stdout: Uint8Array[] = [];
    const stderr: Uint8Array[] = [];
    const exitCode = await this.#runCommand({
      ...this.#isolatedHost(),
      stdout: this.#sinkTo(stdout),
      stderr: this.#sinkTo(stderr),
      transports: { open: () => ({ send, close: () => undefined }) },
    });

    if (this.#failure !== undefined) throw this.#failure;
    const output = { exitCode, stdout: joinBytes(stdout.splice(0)), stderr: joinBytes(stderr.splice(0)) };
    if (this.#write === "unknown") throw new TransportError(new TextDecoder().decode(output.stderr).trim());
    return output;
  }

  #isolatedHost(): CliHost {
    const { address, settings } = this.#site;
    return {
      ...this.#deps.host,
      // The transport has the TLS settings. None of the caller's variables may reach a site.
      env: {
        CONSUL_HTTP_ADDR: address,
        CONSUL_HTTP_TOKEN: settings.token,
        CONSUL_NAMESPACE: settings.namespace,
      },
      readStdin: () => Promise.reject(new ClientUseError("sites each passes no standard input")),
      screenWidth: () => undefined,
      screenHeight: () => undefined,
      onInterrupt: () => ({ [Symbol.dispose]: () => undefined }),
    };
  }

  async #runCommand(host: CliHost): Promise<number> {
    const { command, argv } = this.#deps.invocation;
    try {
      return await command.run(argv, host);
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      host.stderr.write(`Error: ${withoutUrlSecrets(error.message)}\n`);
      return 1;
    }
  }

  #sinkTo(chunks: Uint8Array[]): OutputSink {
    return {
      write: (data) => {
        const bytes = typeof data === "string" ? new TextEncoder().encode(data) : data;
        if (this.#admit("printed", bytes.length)) chunks.push(bytes);
      },
    };
  }

  #admit(counter: "received" | "printed", count: number): boolean {
    const { bytesMax } = this.#deps;
    this.#bytes[counter] += count;
    if (this.#bytes[counter] <= bytesMax) return true;
    const limit = `${Math.floor(bytesMax / 1024)} KiB`;
    this.#failure ??= new ClientUseError(`more than ${limit} of data: select fewer sites, or ask for less`);
    return false;
  }

  async #send(request: HttpRequest): Promise<HttpReply> {
    const { kind, name } = this.#deps.invocation;
    const isGet = request.method === "GET";
    if (!isGet && kind === "read") throw new ClientUseError(`"${name}" may only read at each site`);
    const isWrite = !isGet && kind === "write";
    if (request.signal?.aborted === true) throw new ClientUseError("interrupted");
    if (isWrite) this.#write = "unknown";
    try {
      const reply = await this.#site.transport.send(request);
      if (isWrite) this.#write = writeOutcomeOf(reply.status);
      return { status: reply.status, header: (header) => reply.header(header), body: this.#bounded(reply) };
    } catch (error) {
      if (isWrite && error instanceof NetworkError && error.errno === "ECONNREFUSED") {
        this.#write = "not-applied";
      }
      throw this.#recorded(error);
    }
  }

  async *#bounded({ body }: HttpReply): AsyncGenerator<Uint8Array> {
    try {
      for await (const chunk of body) {
        if (!this.#admit("received", chunk.length)) throw new ClientUseError("the reply is too long");
        yield chunk;
      }
    } catch (error) {
      throw this.#recorded(error);
    }
  }

  #recorded(error: unknown): unknown {
    if (error instanceof ClientSettingsError) this.#failure ??= error;
    if (!(error instanceof NetworkError)) return error;
    const { renderFailure, endpoint } = this.#site.settings;
    const reason = this.#deps.interrupted.aborted ? "interrupted" : renderFailure(endpoint, error);
    this.#failure ??= new TransportError(reason, { cause: error });
    return error;
  }
}

/** A server error may come from a leader that lost its leadership after the append, or from a proxy's timeout. */
function writeOutcomeOf(status: number): WriteOutcome {
  if (status < 300) return "applied";
  return isRefusal(status) ? "not-applied" : "unknown";
}

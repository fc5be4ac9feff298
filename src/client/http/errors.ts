/** Client errors. Messages match Consul's Go client, since scripts match on them. */
import { ProconsulError } from "../../lib/errors.ts";

/** The agent responded with an unexpected status. */
export class StatusError extends ProconsulError {
  readonly code = "client-status";
  readonly status: number;
  /** The reply's body, without surrounding white space. */
  readonly body: string;
  /** Method and path, such as `PUT /v1/kv/x`. Omits the query, which may hold secrets. */
  readonly request: string | undefined;
  /** The `Retry-After` header. */
  retryAfter: string | undefined;

  constructor(status: number, body: string, request?: string) {
    super(`Unexpected response code: ${status} (${body})`);
    this.status = status;
    this.body = body;
    this.request = request;
  }

  withRetryAfter(reply: { header(name: string): string | undefined }): this {
    this.retryAfter = reply.header("retry-after");
    return this;
  }
}

/** Returns `undefined` if the agent responds with an error status. Other failures still reject. */
export function unlessStatusError<T>(request: Promise<T>): Promise<T | undefined> {
  return request.catch((error: unknown) => {
    if (error instanceof StatusError) return undefined;
    throw error;
  });
}

/** The response was missing or truncated: `Get "http://…": dial tcp …: connect: connection refused`. */
export class TransportError extends ProconsulError {
  readonly code = "client-transport";
}

/** The address, token file or TLS material is invalid. */
export class ClientSettingsError extends ProconsulError {
  readonly code = "client-settings";
}

/** The request is invalid for any agent, such as a key that begins with a slash. */
export class ClientUseError extends ProconsulError {
  readonly code = "client-use";
}

/** The agent ignored the parameters of a feature that it lacks. */
export class UnsupportedError extends ClientUseError {}

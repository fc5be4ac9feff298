/** HTTP transport interface. `runtime` implements it over TCP, TLS and Unix sockets; tests use an object literal. */
import type { Repeat } from "../../wire/api/traits.ts";

/** The agent's address. `authority` is `host:port` or `host`, as the user wrote it. */
export type HttpEndpoint =
  | {
      readonly kind: "tcp";
      readonly secure: boolean;
      readonly authority: string;
      /** Name or address, without brackets. */
      readonly host: string;
      readonly port: number;
    }
  | { readonly kind: "unix"; readonly secure: boolean; readonly path: string };

/** Client TLS settings; certificates and keys in PEM. */
export interface TlsMaterial {
  /** CAs to trust instead of the system's. */
  readonly authorities: readonly string[] | undefined;
  readonly certificate: string | undefined;
  readonly key: string | undefined;
  /** Paths of the certificate and the key, for error messages. */
  readonly pairFiles?: readonly string[];
  /** Name to expect in the server's certificate; the host of the address if absent. */
  readonly serverName: string | undefined;
  /** False skips the check of the server's certificate. */
  readonly verify: boolean;
}

/** The unescaped parts of a target, without the agent's path prefix. */
export interface RequestRoute {
  readonly path: string;
  readonly query: Readonly<Record<string, string | readonly string[] | undefined>>;
}

/** One request. `target` is path and query, already escaped; it goes onto the wire as it is. */
export interface HttpRequest {
  readonly method: string;
  readonly target: string;
  /** Set by `HttpClient`. Decisions about a request read this, since `target` mixes it with the user's text. */
  readonly route?: RequestRoute;
  /** Set by `classify`. Without it, only a `GET` may be repeated. */
  readonly repeat?: Repeat;
  readonly headers: Readonly<Record<string, string>>;
  /** A stream is sent in chunks. */
  readonly body: Uint8Array | AsyncIterable<Uint8Array> | undefined;
  /** Aborting cancels the request, including reading the response body. */
  readonly signal: AbortSignal | undefined;
}

/** A response whose headers have arrived. The body must be read to the end or aborted. */
export interface HttpReply {
  readonly status: number;
  /** Value of a header by its lower-case name. */
  header(name: string): string | undefined;
  readonly body: AsyncIterable<Uint8Array>;
}

export interface HttpTransport {
  /** Rejects with `NetworkError` if no reply arrives; so does the body if it breaks off. */
  send(request: HttpRequest): Promise<HttpReply>;
  /** Returns the time spent so far on lookups of the host, for `excludingLookups`. */
  readonly lookupMs?: (() => number) | undefined;
  /** Drops idle connections; the transport is not used afterwards. */
  close(): void;
}

/** Makes transports. Nothing is dialled before the first request. */
export interface TransportOpener {
  open(endpoint: HttpEndpoint, tls: TlsMaterial): HttpTransport;
}

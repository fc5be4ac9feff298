import type { HttpClient } from "../http/http-client.ts";

/** One independent cluster of a sites file. It may run Consul. */
export interface Site {
  readonly name: string;
  /** Position in a roll-out, lowest first. Sites without one in the file form the last wave. */
  readonly wave: number;
  readonly labels: Readonly<Record<string, string>>;
  /** URL of the HTTP API, with its scheme; the first if there are several. It holds no credentials. */
  readonly address: string;
  /** HTTP or HTTPS URL of the site's web UI; `undefined` for a Unix socket. */
  readonly uiUrl: string | undefined;
  /** Carries the site's token, TLS settings and namespace. */
  readonly client: HttpClient;
  /** Hides the site's token in a text from the site. A proxy's error may repeat the request's headers. */
  readonly withoutToken?: (text: string) => string;
}

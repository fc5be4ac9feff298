/** Describes an odd server, and runs a table of them in `interop/odd-servers`. */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { must } from "../../../src/lib/assert.ts";

type Headers = Readonly<Record<string, readonly string[]>>;

export interface ServerSpec {
  /** PEM chain. Without it, the server has no TLS. */
  readonly cert?: string;
  readonly key?: string;
  /** The only version, cipher suite, curve and signature scheme, as IANA registers them. */
  readonly version?: number;
  readonly suite?: string;
  readonly curve?: number;
  readonly signature?: number;
  /** For ALPN. */
  readonly protocols?: readonly string[];
  readonly requestsCertificate?: boolean;
  /** The status is 400 unless the request has exactly these values. */
  readonly expects?: Headers;
  /** Verbatim response: text for HTTP/1, and frames in base64 for HTTP/2. */
  readonly http1?: string;
  readonly http2?: string;
}

interface Request {
  readonly host: string;
  readonly method: string;
  readonly serverName: string;
  readonly skipVerify: boolean;
  readonly headers: Headers;
}

export interface Row extends Partial<Request> {
  readonly server: ServerSpec;
  /** Certificates that the row adds to the clients' CAs. */
  readonly trusted?: readonly string[];
}

export interface RunningRow extends Request {
  readonly url: string;
  readonly port: number;
  /** "" if Go's client accepts the server. */
  readonly goError: string;
}

export interface RunningTable extends Disposable {
  readonly trusted: string;
  readonly rows: readonly RunningRow[];
}

export async function startServers(program: string, table: readonly Row[]): Promise<RunningTable> {
  const trusted = [...new Set(table.flatMap((row) => row.trusted ?? []))].join("");
  const rows = table.map(
    ({ server, host = "127.0.0.1", method = "GET", serverName = "", skipVerify = false, headers = {} }) => {
      const origin = `${server.cert === undefined ? "http" : "https"}://${host}`;
      return { server, request: { origin, host, method, serverName, skipVerify, headers } };
    },
  );

  const child = spawn(program, { stdio: ["pipe", "pipe", "inherit"] });
  child.stdin.write(`${JSON.stringify({ trusted, rows })}\n`);
  const line = await new Promise<string>((resolve, reject) => {
    createInterface(child.stdout).once("line", resolve);
    child.once("exit", () => reject(new Error("the servers did not start")));
  });

  const outcomes = JSON.parse(line) as readonly { port: number; error: string }[];
  const running = rows.map(({ request }, at) => {
    const { port, error } = must(outcomes[at], "each row has an outcome");
    return { ...request, port, url: `${request.origin}:${port}/`, goError: error };
  });
  return { trusted, rows: running, [Symbol.dispose]: () => void child.kill() };
}

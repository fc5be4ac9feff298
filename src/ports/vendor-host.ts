/** Interface to the machine for clients of vendors' APIs: HTTP, and the places that hold credentials. */
import type { HttpReply } from "../lib/http-retry.ts";

export interface VendorCall {
  readonly method: string;
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
  /** Overrides the host's default timeout. */
  readonly timeoutMs?: number;
  /** Bypasses proxies: a metadata service behind a proxy would answer for the proxy's machine. */
  readonly bypassProxy?: boolean;
}

/** A credential helper to run, without a shell. */
export interface ProgramCall {
  readonly argv: readonly string[];
  /** Added to this process's environment. */
  readonly env: Readonly<Record<string, string>>;
  /** Overrides the host's default timeout. */
  readonly timeoutMs?: number;
}

/** All asynchronous methods reject with a `ProconsulError`. */
export interface VendorHost {
  /** Returns "" for an unset variable. */
  environment(name: string): string;
  readFile(path: string): Promise<string>;
  /** Follows no redirect. */
  readonly call: (call: VendorCall) => Promise<HttpReply>;
  /** Resolves with the program's standard output. */
  run(program: ProgramCall): Promise<string>;
  wallMs(): number;
}

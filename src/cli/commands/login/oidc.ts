/** OIDC login: opens the identity provider in a browser and serves the callback. */
import type { AclToken } from "../../../client/acl/rows.ts";
import { beginBrowserLogin, endBrowserLogin } from "../../../client/acl/login.ts";
import { ClientUseError } from "../../../client/http/errors.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import { ChildError } from "../../../lib/errors/child-error.ts";
import { ProconsulError } from "../../../lib/errors.ts";
import { renderHostPort } from "../../../lib/ip.ts";
import type { NetAddress } from "../../../lib/net.ts";
import { Interrupts, unlessAborted } from "../../child.ts";
import { CommandFailure, orFail, type CommandContext } from "../../command.ts";
import type { CliHost, Page } from "../../host.ts";

/** Path of the redirect URI, which the identity provider must allow. */
const callbackPath = "/oidc/callback";
/** Matches the servers' login timeout. */
const loginTimeoutMs = 10 * 60_000;
const nonceBytes = 16;

const pages = {
  done: { status: 200, body: page("You are logged in.") },
  failed: { status: 403, body: page("The login failed. See your terminal for details.") },
  unknown: { status: 404, body: page("Not found.") },
} as const;

function page(sentence: string): string {
  return `<!doctype html><html lang="en"><title>Proconsul</title><p>${sentence} You may close this page.</p></html>`;
}

function parseListenAddress(text: string): NetAddress {
  const [, bracketed, plain = "", port = ""] = /^(?:\[([^\]]+)\]|([^:]*)):(\d+)$/u.exec(text) ?? [];
  if (port === "") throw new CommandFailure(`Invalid -oidc-callback-listen-addr: ${text} has no port`);
  return { host: bracketed ?? (plain === "" ? "localhost" : plain), port: Number(port) };
}

/** Opens the URL if possible. Failure is ignored: the user can open it manually. */
async function openBrowser(host: CliHost, url: string): Promise<void> {
  try {
    await host.spawn({ argv: ["xdg-open", url], env: {}, stdin: { kind: "none" }, isApart: true });
  } catch (error) {
    if (!(error instanceof ChildError)) throw error;
  }
}

interface BrowserPlan {
  readonly method: string;
  readonly meta: Readonly<Record<string, string>>;
  /** Listen address of the callback server. */
  readonly listenAt: string;
}

/** Runs the browser login. Returns `undefined` if interrupted. Fails on timeout. */
export async function browserLogin(
  { host, err }: Pick<CommandContext, "host" | "err">,
  client: HttpClient,
  { method, meta, listenAt }: BrowserPlan,
): Promise<AclToken | undefined> {
  const at = parseListenAddress(listenAt);
  const login = { AuthMethod: method, ClientNonce: host.randomBytes(nonceBytes).toHex() };
  const visits = new CallbackHandler((code, State) =>
    endBrowserLogin(client, { ...login, State, Code: code }),
  );
  await using server = await orFail(
    host.servePages(at, ({ target }) => visits.handle(target)),
    (reason) => `Error waiting for the browser: ${reason}`,
  );

  const url = await orFail(
    beginBrowserLogin(client, {
      ...login,
      RedirectURI: `http://${renderHostPort(at.host, server.port)}${callbackPath}`,
      Meta: meta,
    }),
    (reason) => `Error logging in: ${reason}`,
  );
  visits.expect(new URL(url).searchParams.get("state") ?? "");

  using interrupts = new Interrupts(host);
  const late = new AbortController();
  using _ = host.clock.after(loginTimeoutMs, () => late.abort());
  const returned = unlessAborted(visits.token, [interrupts.stop, late.signal]);

  err(`Log in with your browser:\n\n    ${url}\n`);
  await openBrowser(host, url);
  const token = await orFail(returned, (reason) => `Error logging in: ${reason}`);
  if (late.signal.aborted) {
    throw new CommandFailure("Error logging in: no callback from the browser within 10 minutes");
  }
  return token;
}

/** Handles OIDC callbacks until one completes the login. */
class CallbackHandler {
  /** Rejects with a `ProconsulError` if the login fails. */
  readonly token: Promise<AclToken>;
  readonly #finish: (code: string, state: string) => Promise<AclToken>;
  #arrived: (token: Promise<AclToken>) => void = () => undefined;
  #state: string | undefined;

  constructor(finish: (code: string, state: string) => Promise<AclToken>) {
    this.#finish = finish;
    this.token = new Promise((resolve) => {
      this.#arrived = resolve;
    });
  }

  /** Sets the `state` that a callback must carry. */
  expect(state: string): void {
    this.#state = state;
  }

  async handle(target: string): Promise<Page> {
    const url = new URL(target, "http://localhost");
    const parameter = (name: string): string => url.searchParams.get(name) ?? "";
    if (url.pathname !== callbackPath || parameter("state") !== this.#state) return pages.unknown;
    const token = this.#tokenFor(parameter);
    this.#arrived(token);
    try {
      await token;
      return pages.done;
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      return pages.failed;
    }
  }

  async #tokenFor(parameter: (name: string) => string): Promise<AclToken> {
    const refusal = [parameter("error"), parameter("error_description")].filter((text) => text !== "");
    if (refusal.length > 0) throw new ClientUseError(refusal.join(": "));
    return this.#finish(parameter("code"), parameter("state"));
  }
}

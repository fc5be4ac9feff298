/**
 * The agent's ACL token store.
 *
 * Tokens set through the HTTP API override configured ones, and survive a restart with `acl.enable_token_persistence`.
 * Source: Consul's agent/token.
 */
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import type { PrivateFile } from "../files.ts";
import { parseJsonDocument } from "../../wire/schema/json-document.ts";

/** Names used in `/v1/agent/token/…` and in the token file. */
const tokenKinds = [
  "default",
  "agent",
  "agent_recovery",
  "replication",
  "config_file_service_registration",
  "dns",
] as const;
export type TokenKind = (typeof tokenKinds)[number];

export type TokenSecrets = Readonly<Partial<Record<TokenKind, string>>>;

/** Legacy token names. */
const oldNames: ReadonlyMap<string, TokenKind> = new Map([
  ["acl_token", "default"],
  ["acl_agent_token", "agent"],
  ["acl_agent_master_token", "agent_recovery"],
  ["agent_master", "agent_recovery"],
  ["acl_replication_token", "replication"],
]);

function kindNamed(name: string): TokenKind | undefined {
  return oldNames.get(name) ?? tokenKinds.find((kind) => kind === name);
}

export class AgentTokens {
  readonly #file: PrivateFile | undefined;
  #configured: TokenSecrets;
  /** Tokens set through the API. "" masks a configured token. */
  #fromApi: TokenSecrets = {};
  readonly #listeners = new Set<(kind: TokenKind) => void>();

  /** Without a file, tokens set over HTTP last as long as the process. */
  constructor(configured: TokenSecrets, file?: PrivateFile) {
    this.#configured = configured;
    this.#file = file;
  }

  /** Loads persisted tokens. An invalid file is logged and left untouched. */
  async load(log: Log): Promise<void> {
    try {
      const text = await this.#file?.read();
      if (text !== undefined) this.#fromApi = readTokens(text);
    } catch (error) {
      log.warn("unable to load persisted tokens", { error: messageOf(error) });
    }
    for (const kind of tokenKinds) {
      if (this.#fromApi[kind] === undefined || (this.#configured[kind] ?? "") === "") continue;
      log.warn(
        `"${kind}" token present in both the configuration and persisted token store, using the persisted token`,
      );
    }
  }

  /** Returns "" if unset. */
  of(kind: TokenKind): string {
    return this.#fromApi[kind] ?? this.#configured[kind] ?? "";
  }

  /** Default token, for requests without one. */
  get user(): string {
    return this.of("default");
  }

  /** Token for services and checks from configuration files. */
  get registration(): string {
    return this.of("config_file_service_registration");
  }

  /** Token for the agent's internal operations. */
  get agent(): string {
    return this.of("agent") || this.user;
  }

  /** Token for DNS queries. */
  get dns(): string {
    return this.of("dns") || this.user;
  }

  /** Resolves a current or legacy token name. */
  kindNamed(name: string): TokenKind | undefined {
    return kindNamed(name);
  }

  /** Rejects if the token cannot be persisted. It takes effect regardless. */
  async set(kind: TokenKind, secret: string): Promise<void> {
    this.#fromApi = { ...this.#fromApi, [kind]: secret };
    for (const listener of this.#listeners) listener(kind);
    const persisted = Object.entries(this.#fromApi).filter(([, text]) => text !== "");
    await this.#file?.write(JSON.stringify(Object.fromEntries(persisted)));
  }

  /** Replaces the configured tokens. Returns true if that changes a token in use. */
  reload(configured: TokenSecrets): boolean {
    const before = tokenKinds.map((kind) => this.of(kind));
    this.#configured = configured;
    return tokenKinds.some((kind, at) => this.of(kind) !== before[at]);
  }

  /** Calls `listener` whenever a token is set through the API. */
  onChange(listener: (kind: TokenKind) => void): Disposable {
    this.#listeners.add(listener);
    return { [Symbol.dispose]: () => void this.#listeners.delete(listener) };
  }
}

/** Throws `DecodeError`. */
function readTokens(text: string): TokenSecrets {
  const parsed = parseJsonDocument(text.replace(/^\ufeff/, ""));
  if (typeof parsed !== "object" || parsed === null) return {};
  const found: Partial<Record<TokenKind, string>> = {};
  for (const [name, value] of Object.entries(parsed)) {
    const kind = kindNamed(name);
    if (kind !== undefined && typeof value === "string" && value !== "") found[kind] ??= value;
  }
  return found;
}

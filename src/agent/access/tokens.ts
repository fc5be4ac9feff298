/**
 * The only source of an agent's ACL tokens. Consumers read a token at each use, and those that wait follow `onChange`.
 *
 * A persisted token overrides the configuration, as in Consul's agent/token. Otherwise the latest change wins: a token
 * from the HTTP API holds until a reload brings another value that is not empty.
 */
import { tokenKinds, type TokenKind, type TokenSecrets } from "../../domain/agent-tokens.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import type { PrivateFile } from "../files.ts";
import { parseJsonDocument } from "../../wire/schema/json-document.ts";

/** Kinds that `/v1/agent/token/…` and the token file do not have. */
const configuredOnly: readonly TokenKind[] = ["initial_management", "external_checks"];

/** Legacy token names. */
const oldNames: ReadonlyMap<string, TokenKind> = new Map([
  ["acl_token", "default"],
  ["acl_agent_token", "agent"],
  ["acl_agent_master_token", "agent_recovery"],
  ["agent_master", "agent_recovery"],
  ["acl_replication_token", "replication"],
]);

function kindNamed(name: string): TokenKind | undefined {
  return oldNames.get(name) ?? tokenKinds.find((kind) => kind === name && !configuredOnly.includes(kind));
}

export class AgentTokens {
  readonly #file: PrivateFile | undefined;
  #configured: TokenSecrets;
  /** Tokens set through the API. "" masks a configured token. */
  #fromApi: TokenSecrets = {};
  readonly #listeners = new Set<() => void>();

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
      log.warn("unable to load persisted tokens", { file: "acl-tokens.json", error: messageOf(error) });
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

  /** Token for the monitor of external checks. */
  get externalChecks(): string {
    return this.of("external_checks") || this.agent;
  }

  /** Resolves a current or legacy token name. */
  kindNamed(name: string): TokenKind | undefined {
    return kindNamed(name);
  }

  /** Rejects if the token cannot be persisted. It takes effect regardless. */
  async set(kind: TokenKind, secret: string): Promise<void> {
    this.#fromApi = { ...this.#fromApi, [kind]: secret };
    this.#notify();
    const persisted = Object.entries(this.#fromApi).filter(([, text]) => text !== "");
    await this.#file?.write(JSON.stringify(Object.fromEntries(persisted)));
  }

  /** Replaces the configured tokens. */
  reload(configured: TokenSecrets): void {
    const before = tokenKinds.map((kind) => this.of(kind));
    for (const kind of tokenKinds) {
      const secret = configured[kind] ?? "";
      if (secret === "" || secret === this.#configured[kind]) continue;
      const { [kind]: _, ...others } = this.#fromApi;
      if (!this.isPersisted(kind)) this.#fromApi = others;
    }
    this.#configured = configured;
    if (tokenKinds.some((kind, at) => this.of(kind) !== before[at])) this.#notify();
  }

  /** Calls `listener` when a reload changes a token, and whenever the API sets one: its permissions may be new. */
  onUpdate(listener: () => void): Disposable {
    this.#listeners.add(listener);
    return { [Symbol.dispose]: () => void this.#listeners.delete(listener) };
  }

  /** Calls `listener` when the token that `select` returns has another value. */
  onChange(select: (tokens: AgentTokens) => string, listener: () => void): Disposable {
    let known = select(this);
    return this.onUpdate(() => {
      if (select(this) === known) return;
      known = select(this);
      listener();
    });
  }

  #notify(): void {
    for (const listener of this.#listeners) listener();
  }

  /** Reports whether a persisted token overrides the configuration. */
  isPersisted(kind: TokenKind): boolean {
    return this.#file !== undefined && (this.#fromApi[kind] ?? "") !== "";
  }
}

/** Throws `DecodeError`. */
export function readTokens(text: string): TokenSecrets {
  const parsed = parseJsonDocument(text.replace(/^\ufeff/, ""));
  if (typeof parsed !== "object" || parsed === null) return {};
  const found: Partial<Record<TokenKind, string>> = {};
  for (const [name, value] of Object.entries(parsed)) {
    const kind = kindNamed(name);
    if (kind !== undefined && typeof value === "string" && value !== "") found[kind] ??= value;
  }
  return found;
}

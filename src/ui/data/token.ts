/**
 * Stores the ACL token in sessionStorage, or in localStorage if the user stays logged in.
 *
 * The token never appears in a URL, a title or a copied command.
 */
import { signal, type ReadonlySignal } from "@preact/signals-core";
import * as codes from "../../domain/errors/codes.ts";
import { originalText, isBareCode } from "../../domain/errors/match.ts";
import type { Problem } from "../../client/http/problem.ts";

/** Subset of the Web Storage API. Its enumerable properties are the stored keys. */
export type TextStore = Pick<Storage, "getItem" | "setItem" | "removeItem">;

/** Reports if the agent rejected the token itself, whatever was requested: it has expired or was deleted. */
export function isTokenRejection(problem: Problem | undefined): boolean {
  return problem?.kind === "denied" && isBareCode(originalText(problem.text.trim()), codes.aclNotFound);
}

const tokenKey = "proconsul-token";
const sessionKey = "proconsul-session";
/** IDs of the latest sessions that a logout ended. A tab that was not running then learns of it here. */
const endedKey = "proconsul-logouts";
const endedMax = 100;

/** Lasts from a login to its logout, also if the token is replaced. Tabs that share a login have the same one. */
interface Session {
  readonly id: number;
  /** The datacenter that accepted the token, which may be unknown in others. */
  readonly datacenter?: string;
}

export class TokenStore {
  /** Current token; "" if logged out. */
  readonly token: ReadonlySignal<string>;
  readonly #token = signal("");
  readonly #tab: () => TextStore;
  readonly #browser: () => TextStore;
  #session: Session | undefined;

  /** Takes accessors, because some browsers throw on access to the storage objects. */
  constructor(stores: { tab(): TextStore; browser(): TextStore }) {
    this.#tab = stores.tab;
    this.#browser = stores.browser;
    this.token = this.#token;
    ignoringStorageErrors(() => this.#load());
  }

  get datacenter(): string | undefined {
    return this.#session?.datacenter;
  }

  /** Reports whether another tab has logged out of this tab's session. */
  isEnded(): boolean {
    return this.#endedIds().includes(this.#session?.id ?? -1);
  }

  /** Logs in. With `isPersistent`, the login outlives the tab. */
  logIn(token: string, options: { readonly isPersistent: boolean; readonly datacenter: string }): void {
    this.#session = { id: this.#session?.id ?? Math.random(), datacenter: options.datacenter };
    this.#token.value = token;
    ignoringStorageErrors(() => {
      this.#tab().removeItem(tokenKey);
      this.#clearBrowser();
      const store = options.isPersistent ? this.#browser() : this.#tab();
      store.setItem(tokenKey, token);
      this.#storeSession(store);
    });
  }

  /** Ends this tab's session, and the one that a reload would resume. */
  logOut(): void {
    ignoringStorageErrors(() => {
      const ids = [this.#session, sessionIn(this.#browser())].flatMap((one) => one?.id ?? []);
      this.#clearBrowser();
      this.#browser().setItem(endedKey, JSON.stringify([...ids, ...this.#endedIds()].slice(0, endedMax)));
    });
    this.clearTab();
  }

  /** Removes the token, the drafts and all else that the UI has stored for this tab. */
  clearTab(): void {
    this.#session = undefined;
    this.forget();
    ignoringStorageErrors(() => {
      const tab = this.#tab();
      for (const key of Object.keys(tab)) if (key.startsWith("proconsul-")) tab.removeItem(key);
    });
  }

  /** Drops the token from memory only. */
  forget(): void {
    this.#token.value = "";
  }

  #load(): void {
    this.#session = sessionIn(this.#tab());
    if (this.isEnded()) this.clearTab();

    const store = [this.#tab(), this.#browser()].find((one) => one.getItem(tokenKey) !== null);
    if (store === undefined) return;
    this.#token.value = store.getItem(tokenKey) ?? "";
    // Earlier releases stored only the token.
    this.#session = sessionIn(store) ?? { id: Math.random() };
    this.#storeSession(store);
  }

  /** The tab always records its session, to which its drafts belong. */
  #storeSession(store: TextStore): void {
    for (const one of [store, this.#tab()]) one.setItem(sessionKey, JSON.stringify(this.#session));
  }

  #clearBrowser(): void {
    for (const key of [tokenKey, sessionKey]) this.#browser().removeItem(key);
  }

  #endedIds(): readonly number[] {
    return JSON.parse(ignoringStorageErrors(() => this.#browser().getItem(endedKey)) ?? "[]") as number[];
  }
}

function sessionIn(store: TextStore): Session | undefined {
  return (JSON.parse(store.getItem(sessionKey) ?? "null") as Session | null) ?? undefined;
}

/** Ignores storage errors caused by browser settings or a full quota. */
function ignoringStorageErrors<T>(use: () => T): T | undefined {
  try {
    return use();
  } catch (error) {
    if (error instanceof DOMException) return undefined;
    throw error;
  }
}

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
/** Random ID of the latest logout. A tab that was not running then learns of it here. */
const logoutKey = "proconsul-logout";

/** Describes a login. */
interface Session {
  /** The datacenter that accepted the token, which may be unknown in others. */
  readonly datacenter?: string | undefined;
  /** True if the UI obtained the token by single sign-on, so that nothing else uses it. */
  readonly isIssued?: boolean | undefined;
  /** The latest logout before the login. Any other one ends it. */
  readonly logoutId?: string | undefined;
}

export interface Credential extends Pick<Session, "datacenter"> {
  readonly token: string;
}

export class TokenStore {
  /** Current token; "" if logged out. */
  readonly token: ReadonlySignal<string>;
  readonly #token = signal("");
  readonly #tab: () => TextStore;
  readonly #browser: () => TextStore;
  readonly #abandoned: Credential[] = [];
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

  /** Reports whether another tab has logged out since this tab's login. */
  isEnded(): boolean {
    const logoutId = this.#logoutId();
    return this.#session !== undefined && logoutId !== undefined && logoutId !== this.#session.logoutId;
  }

  /** Logs in. With `isPersistent`, the login outlives the tab. */
  logIn(token: string, options: Omit<Session, "logoutId"> & { readonly isPersistent: boolean }): void {
    const { datacenter, isIssued, isPersistent } = options;
    this.#session = { datacenter, isIssued, logoutId: this.#logoutId() };
    this.#token.value = token;
    ignoringStorageErrors(() => {
      this.#tab().removeItem(tokenKey);
      this.#clearBrowser();
      const store = isPersistent ? this.#browser() : this.#tab();
      store.setItem(tokenKey, token);
      this.#storeSession(store);
    });
  }

  /** Ends the login of every tab, and the one that a new tab would resume. */
  logOut(): void {
    ignoringStorageErrors(() => {
      this.#abandon(this.#browser().getItem(tokenKey), sessionIn(this.#browser()));
      this.#clearBrowser();
      this.#browser().setItem(logoutKey, String(Math.random()));
    });
    this.clearTab();
  }

  /** Removes the token, the drafts and all else that the UI has stored for this tab. */
  clearTab(): void {
    this.#abandon(this.#token.peek(), this.#session);
    this.#session = undefined;
    this.forget();
    ignoringStorageErrors(() => {
      const tab = this.#tab();
      for (const key of Object.keys(tab)) if (key.startsWith("proconsul-")) tab.removeItem(key);
    });
  }

  /** Returns, once, the tokens that the UI obtained itself and that a logout has removed. The caller revokes them. */
  takeAbandoned(): readonly Credential[] {
    return this.#abandoned.splice(0);
  }

  /** Drops the token from memory only. */
  forget(): void {
    this.#token.value = "";
  }

  #abandon(token: string | null, session: Session | undefined): void {
    if (token && session?.isIssued === true) this.#abandoned.push({ token, datacenter: session.datacenter });
  }

  #load(): void {
    this.#session = sessionIn(this.#tab());
    if (this.isEnded()) {
      this.#abandon(this.#tab().getItem(tokenKey), this.#session);
      this.clearTab();
    }

    const store = [this.#tab(), this.#browser()].find((one) => one.getItem(tokenKey) !== null);
    if (store === undefined) return;
    this.#token.value = store.getItem(tokenKey) ?? "";
    // No logout has removed this token. Earlier releases stored it without the logout's ID.
    this.#session = { ...sessionIn(store), logoutId: this.#logoutId() };
    this.#storeSession(store);
  }

  /** The tab always records its session, to which its drafts belong. */
  #storeSession(store: TextStore): void {
    for (const one of [store, this.#tab()]) one.setItem(sessionKey, JSON.stringify(this.#session));
  }

  #clearBrowser(): void {
    for (const key of [tokenKey, sessionKey]) this.#browser().removeItem(key);
  }

  #logoutId(): string | undefined {
    return ignoringStorageErrors(() => this.#browser().getItem(logoutKey)) ?? undefined;
  }
}

function sessionIn(store: TextStore): Session | undefined {
  return (JSON.parse(store.getItem(sessionKey) ?? "null") as Session | null) ?? undefined;
}

/** Ignores storage errors caused by browser settings or a full quota. */
export function ignoringStorageErrors<T>(use: () => T): T | undefined {
  try {
    return use();
  } catch (error) {
    if (error instanceof DOMException) return undefined;
    throw error;
  }
}

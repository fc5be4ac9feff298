/**
 * Ends a login. The page first drops what it shows and holds, and then reloads, which also stops its requests and
 * frees its memory.
 */
import { computed } from "@preact/signals";
import { render, type JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { logOut } from "../../client/acl/login.ts";
import { problemOf, type Problem } from "../../client/http/problem.ts";
import { openWebClient } from "../../client/http/web-client.ts";
import { permissionDenied } from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import type { Login } from "../data/sources/login.ts";
import { ignoringStorageErrors, isTokenRejection, type Credential } from "../data/token.ts";
import { reloadWhenServed } from "../parts/lazy.ts";
import { usePageStyle } from "../parts/page-style.ts";
import type { Ui } from "../parts/ui.ts";
import style from "../style/login.css" with { type: "text" };
import { cleanServerMessage } from "../text/server-message.ts";
import { text } from "./access-text.ts";

const revocationTimeoutMs = 15_000;

/** A tab with a login sets such an entry of localStorage while it has unsaved input. It holds no data. */
const unsavedPrefix = "proconsul-unsaved ";
/** Names, in sessionStorage, the entry that the tab's previous document has left for its stored drafts. */
const leftEntryKey = "proconsul-left-entry";

/** `self` describes the token: null if the agent cannot, and undefined if it has not answered. */
export function endLogin(ui: Ui, self: Login | null | undefined): void {
  const { access, drafts, language } = ui;
  const hasDrafts =
    drafts.hasAny.peek() || Object.keys(localStorage).some((key) => key.startsWith(unsavedPrefix));
  if (hasDrafts && !confirm(text[language.peek()].discardDrafts)) return;

  // Only tokens from an auth method are revoked. Others may be in use elsewhere.
  const own = { token: access.token.peek(), datacenter: access.datacenter };
  const isOrdinary = self === null || self?.AuthMethod === "";
  closePage(ui, () => access.logOut());
  // The chosen syntaxes are stored by the names of folders.
  for (const key of Object.keys(localStorage)) {
    if (key.startsWith("proconsul-syntax ") || key.startsWith(unsavedPrefix)) localStorage.removeItem(key);
  }

  const others = access.takeAbandoned().filter(({ token }) => token !== own.token);
  const revocation = revokeAll(isOrdinary ? others : [own, ...others]);
  const accessor = others.length === 0 ? self?.AccessorID : undefined;
  render(<LoggedOut ui={ui} revocation={revocation} accessor={accessor} />, document.body);
}

/** Follows the logouts of other tabs, and empties the page before the browser keeps it for Back. */
export function watchLogin(ui: Ui): () => void {
  const { access, language, notices } = ui;
  const follow = (): void => {
    if (!access.isEnded()) return;
    closePage(ui, () => access.clearTab());
    render(<LoggedOut ui={ui} revocation={revokeAll(access.takeAbandoned())} />, document.body);
  };
  const suspend = ({ persisted }: PageTransitionEvent): void => {
    if (!persisted) return;
    closePage(ui, () => access.forget());
    addEventListener("pageshow", () => location.reload());
  };

  // The logout may have happened while this tab was not running.
  void revokeAll(access.takeAbandoned()).then((problem) => {
    if (problem !== undefined) notices.fail(text[language.peek()].notRevoked);
  });

  const watching = new AbortController();
  announceDrafts(ui, watching.signal);
  addEventListener("storage", follow, { signal: watching.signal });
  addEventListener("pagehide", suspend, { signal: watching.signal });
  follow();
  return () => watching.abort();
}

/**
 * Lets a logout in another tab know of this tab's drafts, even while the browser has frozen this one, or it shows
 * another site. Closing the tab looks the same, and the browser can reopen it with its drafts.
 */
function announceDrafts({ access, drafts }: Ui, signal: AbortSignal): void {
  // Each document has its own entry, since a duplicated tab copies sessionStorage.
  const key = `${unsavedPrefix}${Math.random()}`;
  const hasDrafts = computed(() => access.token.value !== "" && drafts.hasAny.value);
  const announce = (isUnsaved: boolean): void =>
    ignoringStorageErrors(() => (isUnsaved ? localStorage.setItem(key, "") : localStorage.removeItem(key)));
  const stop = hasDrafts.subscribe(announce);
  ignoringStorageErrors(() => {
    localStorage.removeItem(sessionStorage.getItem(leftEntryKey) ?? "");
    sessionStorage.removeItem(leftEntryKey);
  });

  const leave = (): void => {
    stop();
    if (hasDrafts.peek()) ignoringStorageErrors(() => sessionStorage.setItem(leftEntryKey, key));
  };
  addEventListener("pagehide", leave, { signal });
  signal.addEventListener("abort", () => {
    stop();
    if (ignoringStorageErrors(() => sessionStorage.getItem(leftEntryKey)) !== key) announce(false);
  });
}

/** `dropToken` runs once the editors have closed, since they store their drafts then. */
function closePage({ dialogs, drafts, live, notices }: Ui, dropToken: () => void): void {
  render(null, document.body);
  dialogs.close();
  drafts.discardAll();
  // An offer to undo holds the deleted values.
  for (const { id } of notices.shown.peek()) notices.dismiss(id);
  // A change of the token empties the sources and their cache.
  dropToken();
  live.close();
  document.title = "Proconsul";
}

/** Resolves with the first problem. */
async function revokeAll(credentials: readonly Credential[]): Promise<Problem | undefined> {
  return (await Promise.all(credentials.map(revoke))).find((problem) => problem !== undefined);
}

/** Resolves with the problem if the token may still be valid because of it. */
async function revoke({ token, datacenter }: Credential): Promise<Problem | undefined> {
  const signal = AbortSignal.timeout(revocationTimeoutMs);
  try {
    await logOut(openWebClient({ address: location.origin, token, datacenter }), { signal });
    return undefined;
  } catch (error) {
    const problem = signal.aborted ? ({ kind: "silent" } as const) : problemOf(error);
    if (problem === undefined) throw error;
    // The servers deny the logout of a token that no auth method created.
    const isOrdinary = problem.kind === "denied" && hasCode(problem.text, permissionDenied);
    return isOrdinary || isTokenRejection(problem) ? undefined : problem;
  }
}

/** Stands in for the application until the reload. After a failed revocation, the user starts that. */
function LoggedOut({
  ui,
  revocation,
  accessor,
}: {
  readonly ui: Ui;
  readonly revocation: Promise<Problem | undefined>;
  readonly accessor?: string | undefined;
}): JSX.Element {
  usePageStyle(style);
  const words = text[ui.language.value];
  const [problem, setProblem] = useState<Problem>();
  const settle = (found?: Problem): void => {
    setProblem(found);
    if (found === undefined) reloadWhenServed();
  };
  useEffect(() => void revocation.then(settle), []);

  return (
    <main class="card login is-page">
      <h1>{words.loggedOut}</h1>
      {problem === undefined ? (
        <p class="quiet">{words.waiting}</p>
      ) : (
        <>
          <div class="error" role="alert">
            <p>
              <strong>{words.notRevoked}</strong>
            </p>
            <p>
              {"text" in problem ? cleanServerMessage(problem.text) : null}
              {problem.kind === "silent" ? words.noResponse : null}
              {problem.kind === "leaderless" ? words.noLeader : null}
            </p>
          </div>
          <p>
            {words.deleteToken} {accessor === undefined ? null : <code>AccessorID {accessor}</code>}
          </p>
          <button type="button" class="main" onClick={() => settle()}>
            {words.proceed}
          </button>
        </>
      )}
    </main>
  );
}

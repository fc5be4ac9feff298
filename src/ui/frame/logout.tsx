/**
 * Ends a login. The page first drops what it shows and holds, and then reloads, which also stops its requests and
 * frees its memory.
 */
import { render, type JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { logOut } from "../../client/acl/login.ts";
import { problemOf, type Problem } from "../../client/http/problem.ts";
import { openWebClient } from "../../client/http/web-client.ts";
import { permissionDenied } from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import type { Login } from "../data/sources/login.ts";
import { isTokenRejection } from "../data/token.ts";
import { reloadWhenServed } from "../parts/lazy.ts";
import { usePageStyle } from "../parts/page-style.ts";
import type { Ui } from "../parts/ui.ts";
import style from "../style/login.css" with { type: "text" };
import { cleanServerMessage } from "../text/server-message.ts";
import { text } from "./access-text.ts";

const revocationTimeoutMs = 15_000;

/** `self` describes the token: null if the agent cannot, and undefined if it has not answered. */
export function endLogin(ui: Ui, self: Login | null | undefined): void {
  const { token, datacenter } = ui.access;
  // Only tokens from an auth method are revoked. Others may be in use elsewhere.
  const isOrdinary = self === null || self?.AuthMethod === "";
  const revocation = isOrdinary ? undefined : revoke(token.peek(), datacenter);
  closePage(ui);
  ui.access.logOut();
  // The chosen syntaxes are stored by the names of folders.
  for (const key of Object.keys(localStorage)) {
    if (key.startsWith("proconsul-syntax ")) localStorage.removeItem(key);
  }
  render(<LoggedOut ui={ui} revocation={revocation} accessor={self?.AccessorID} />, document.body);
}

/** Follows the logouts of other tabs, and empties the page before the browser keeps it for Back. */
export function watchLogin(ui: Ui): () => void {
  const follow = (): void => {
    if (!ui.access.isEnded()) return;
    closePage(ui);
    ui.access.clearTab();
    render(<LoggedOut ui={ui} />, document.body);
  };
  const suspend = ({ persisted }: PageTransitionEvent): void => {
    if (!persisted) return;
    closePage(ui);
    addEventListener("pageshow", () => location.reload());
  };

  const watching = new AbortController();
  addEventListener("storage", follow, { signal: watching.signal });
  addEventListener("pagehide", suspend, { signal: watching.signal });
  follow();
  return () => watching.abort();
}

function closePage({ access, dialogs, drafts, live, notices }: Ui): void {
  render(null, document.body);
  dialogs.close();
  drafts.discardAll();
  // An offer to undo holds the deleted values.
  for (const { id } of notices.shown.peek()) notices.dismiss(id);
  // A change of the token empties the sources and their cache.
  access.forget();
  live.close();
  document.title = "Proconsul";
}

/** Resolves with the problem if the token may still be valid because of it. */
async function revoke(token: string, datacenter: string | undefined): Promise<Problem | undefined> {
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
  readonly revocation?: Promise<Problem | undefined> | undefined;
  readonly accessor?: string | undefined;
}): JSX.Element {
  usePageStyle(style);
  const words = text[ui.language.value];
  const [problem, setProblem] = useState<Problem>();
  const settle = (found?: Problem): void => {
    setProblem(found);
    if (found === undefined) reloadWhenServed();
  };
  useEffect(() => void Promise.resolve(revocation).then(settle), []);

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

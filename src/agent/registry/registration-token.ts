/** Selects the token of a registration at each use, so that one without its own follows a rotation (A12). */
import type { AgentTokens } from "../access/tokens.ts";
import type { LocalState, Origin } from "./local-state.ts";

export type OwnTokens = Pick<AgentTokens, "agent" | "registration" | "user">;

/** Returns the registration's token, else the file registration token if it applies, else the default token. */
export function registrationToken({ token, fromConfig }: Origin, tokens: Omit<OwnTokens, "agent">): string {
  return token || (fromConfig ? tokens.registration : "") || tokens.user;
}

export interface CheckTokens {
  readonly first: string;
  /** Token of the check's service, and the denials of `first` after which it is tried. */
  readonly fallback?: { readonly token: string; readonly after: "any-denial" | "token-not-found" };
}

/**
 * Returns the token of `registrationToken` for a check, and its service's as the fallback. A token that the check named
 * gives way only once it has ended, so that removing its permission still stops the check's writes.
 *
 * A damaged file has lost its token, so its check uses that of its service or node.
 */
export function checkTokens(
  { state, tokens }: { readonly state: LocalState; readonly tokens: OwnTokens },
  id: string,
  origin: Origin,
): CheckTokens {
  const service = state.services.get(state.ownerOf(id));
  const ofService = service && registrationToken(service, tokens);
  if (origin.isDamaged === true) return { first: ofService ?? tokens.agent };

  const first = registrationToken(origin, tokens);
  if (ofService === undefined || ofService === first) return { first };
  const after = origin.token === "" ? "any-denial" : "token-not-found";
  return { first, fallback: { token: ofService, after } };
}

/** Selects the token of a registration at each use, so that one without its own follows a rotation (A12). */
import type { AgentTokens } from "../access/tokens.ts";
import type { LocalState, Origin } from "./local-state.ts";

export type OwnTokens = Pick<AgentTokens, "agent" | "registration" | "user">;

/** Returns the registration's token, else the file registration token if it applies, else the default token. */
export function registrationToken({ token, fromConfig }: Origin, tokens: Omit<OwnTokens, "agent">): string {
  return token || (fromConfig ? tokens.registration : "") || tokens.user;
}

/**
 * Returns the tokens to try in turn for a check: that of `registrationToken`, and its service's if it named none.
 * A damaged file has lost its token, so its check uses that of its service or node.
 */
export function checkTokens(
  { state, tokens }: { readonly state: LocalState; readonly tokens: OwnTokens },
  id: string,
  origin: Origin,
): readonly [string, ...string[]] {
  const service = state.services.get(state.ownerOf(id));
  const ofService = service && registrationToken(service, tokens);
  if (origin.isDamaged === true) return [ofService ?? tokens.agent];
  const own = registrationToken(origin, tokens);
  return origin.token !== "" || ofService === undefined || ofService === own ? [own] : [own, ofService];
}

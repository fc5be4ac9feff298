/** Selects the token of a registration at each use, so that one without its own follows a rotation (A12). */
import type { AgentTokens } from "../access/tokens.ts";
import type { LocalState, Origin } from "./local-state.ts";

export type OwnTokens = Pick<AgentTokens, "agent" | "registration" | "user">;

/** Returns the registration's token, else the file registration token if it applies, else the default token. */
export function registrationToken({ token, fromConfig }: Origin, tokens: Omit<OwnTokens, "agent">): string {
  return token || (fromConfig ? tokens.registration : "") || tokens.user;
}

/** Like `registrationToken`. A damaged file has lost its token, so its check uses that of its service or node. */
export function checkToken(
  { state, tokens }: { readonly state: LocalState; readonly tokens: OwnTokens },
  id: string,
  origin: Origin,
): string {
  if (origin.isDamaged !== true) return registrationToken(origin, tokens);
  const service = state.services.get(state.ownerOf(id));
  return service === undefined ? tokens.agent : registrationToken(service, tokens);
}

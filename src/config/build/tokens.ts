/** Takes the agent's tokens out of the settings, so that no component can keep one from the start. */
import { tokenKeys, tokenKinds, type TokenKind, type TokenSecrets } from "../../domain/agent-tokens.ts";
import { settingAt, withoutSetting, type SettingTree } from "../settings.ts";

export function splitTokens(merged: SettingTree): {
  readonly tokens: TokenSecrets;
  readonly rest: SettingTree;
} {
  const tokens: Partial<Record<TokenKind, string>> = {};
  let rest = merged;
  for (const kind of tokenKinds) {
    const secret = settingAt(merged, tokenKeys[kind]);
    if (typeof secret !== "string") continue;
    if (secret !== "") tokens[kind] = secret;
    rest = withoutSetting(rest, tokenKeys[kind]);
  }
  return { tokens, rest };
}

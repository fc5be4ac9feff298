/** The intro token, which authorizes a client's auto-config request. */
import type { Config } from "../../config/config.ts";
import { parseToken } from "../../domain/token-text.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { readTextIfExists } from "../../runtime/data/gossip-files.ts";

const tokenKey = "auto_config.intro_token";
const fileKey = "auto_config.intro_token_file";

/** The client has no intro token, or gets no configuration for it. */
export class IntroductionError extends ProconsulError {
  readonly code = "introduction";
}

/** Returns the configured token, or else the current content of the token file. Rejects with a `ProconsulError`. */
export async function readIntroToken({ settings }: Config): Promise<string> {
  const given = settings.text(tokenKey) ?? "";
  if (given !== "") return parseToken(given, tokenKey);

  const path = settings.text(fileKey) ?? "";
  const text = await readTextIfExists(path);
  if (text === undefined) throw new IntroductionError(`${fileKey}: there is no file ${path}`);

  const source = `${fileKey}: ${path}`;
  const token = parseToken(text, source);
  if (token === "") throw new IntroductionError(`${source} is empty`);
  return token;
}

/** Precondition shared by the login endpoints. */
import * as codes from "../../domain/errors/codes.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { ServerContext } from "../context.ts";
import { hasLocalTokens } from "./common.ts";

/** Throws `RpcError` if ACLs are disabled or the datacenter has no local tokens. */
export function requireLogins(server: ServerContext): void {
  if (!hasLocalTokens(server)) throw new RpcError(`Token ${codes.tokenReplicationOff.text}`);
}

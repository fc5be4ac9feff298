import { Refusal } from "../state/store/refusal.ts";
import { RpcError } from "../wire/rpc/method.ts";

/** Unwraps an FSM result, throwing a refusal as `RpcError`. `prefix` is Consul's error prefix for the command. */
export function unlessRefused<T>(result: T | Refusal, prefix: string = ""): T {
  if (result instanceof Refusal) throw new RpcError(prefix + result.text);
  return result;
}

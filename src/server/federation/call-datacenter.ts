/** Passes a caller's request to another datacenter, whose servers enforce ACLs and forward to their leader. */
import { noPathToDatacenter } from "../../domain/errors/codes.ts";
import { forwardingTarget } from "../../ports/consensus.ts";
import { traceRemote } from "../../wire/load/traced-calls.ts";
import { refuseDroppedWrite } from "../../wire/rpc/additions.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { secretOfRequest } from "../caller.ts";
import type { RootContext } from "../context.ts";
import type { ForwardedCall, Forwarder } from "../forward.ts";
import { toRemoteCall } from "./local-tokens.ts";

interface Route {
  readonly datacenter: string;
  readonly forwarder: Forwarder | undefined;
  readonly signal: AbortSignal | undefined;
}

/** A diverged server cannot tell which tokens are local, so it sends a request with a token through its leader. */
export function callDatacenter<Q, R>(
  server: RootContext,
  call: ForwardedCall<Q, R>,
  { datacenter, forwarder, signal }: Route,
): Promise<R> {
  const { consensus, pool, remoteDatacenter, settings, store } = server;
  const trace = call.method.job?.trace;
  if (remoteDatacenter === undefined) throw new RpcError(noPathToDatacenter.text);

  const prefersLeader = consensus.isDiverged?.() === true && secretOfRequest(call.request) !== "";
  const leader = prefersLeader ? forwardingTarget(consensus.status()) : undefined;
  if (leader !== undefined && forwarder?.reaches(leader) === true) {
    refuseDroppedWrite({ pool, datacenter: settings.datacenter }, call);
    return traceRemote(trace, call, forwarder.forward(leader, call, signal));
  }

  const { method, request } = toRemoteCall({ server, scope: store }, call);
  return traceRemote(trace, call, remoteDatacenter(datacenter).call(method, request, signal));
}

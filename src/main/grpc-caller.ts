import type { Net } from "../lib/net.ts";
import type { GrpcCaller } from "../rpc/grpc/grpc-caller.ts";
import { rpcType } from "../wire/rpc/rpc-type.ts";

/** A gRPC client that loads HTTP/2 on first use, since most agents never make a gRPC call. */
export function lazyGrpcCaller(net: Pick<Net, "connect">): GrpcCaller {
  let caller: Promise<GrpcCaller> | undefined;
  const open = async (): Promise<GrpcCaller> => {
    const { openGrpcCaller } = await import("../runtime/net/grpc-caller.ts");
    return openGrpcCaller(net, rpcType.grpc);
  };
  return {
    call: async (server, request) => (await (caller ??= open())).call(server, request),
    lost: (at) => void caller?.then((opened) => opened.lost(at)),
    close: () => void caller?.then((opened) => opened.close()),
  };
}

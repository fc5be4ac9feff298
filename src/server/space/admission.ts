/** Refuses new data before it enters the log, while the servers live on their reserve of disk space. */
import * as codes from "../../domain/errors/codes.ts";
import type { Consensus } from "../../ports/consensus.ts";
import { RpcError } from "../../wire/rpc/method.ts";

type DiskState = Pick<Consensus, "isReserveSpent" | "lacksRoom">;

/** Throws `RpcError`. Calls `addsData` only during a shortage. `bytes` is the size of a command of many megabytes. */
export function requireDiskSpace(
  consensus: DiskState,
  addsData: (isSpent: boolean) => boolean,
  bytes = 0,
): void {
  if (consensus.lacksRoom?.(bytes) === true && addsData(consensus.isReserveSpent?.() === true)) {
    throw new RpcError(codes.shortOfSpace.text);
  }
}

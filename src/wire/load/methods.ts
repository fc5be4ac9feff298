/** The RPC that collects the servers' load. A Proconsul extension. */
import { local } from "../rpc/method.ts";
import type { Infer } from "../schema/codec.ts";
import { list } from "../schema/collections.ts";
import { bool, str } from "../schema/scalars.ts";
import { struct } from "../schema/struct.ts";
import { LoadReport } from "./structs.ts";

/** With `IsRelayed`, a server reports only itself. */
const LoadRequest = struct("LoadRequest", { Datacenter: str, Token: str, By: list(str), IsRelayed: bool });
export type LoadRequest = Infer<typeof LoadRequest>;

/** One report for each server. It is empty if none has the method. */
const LoadReply = struct("LoadReply", { Reports: list(LoadReport) });
export type LoadReply = Infer<typeof LoadReply>;

export type GatherLoad = (request: LoadRequest) => Promise<LoadReply>;

export const loadTimeoutMs = 3_000;

export const operatorLoad = local("Operator.Load", {
  request: LoadRequest,
  reply: LoadReply,
  access: { requires: "operator:read" },
  tenancy: "cluster",
  rateClass: "exempt",
  isPrioritized: true,
});

/** Declares a write of the UI. The writers are in `src/ui/writers`, and pages run them through this folder. */
import { problemOf, isTransientError } from "../../client/http/problem.ts";
import { isOutageResponse } from "../../domain/errors/transience.ts";
import type { AgentApi } from "../data/live.ts";

declare const mayWrite: unique symbol;

/** Client for one target's datacenter and namespace. Only `openScope` creates one, so no page can run a writer. */
export type WriteAgent = AgentApi & { readonly [mayWrite]: true };

/** Identifies a target, together with the page's datacenter. */
export interface Identity {
  /** Name for messages. */
  readonly name: string;
  /**
   * `datacenter`: the page's. `agent`: the route ignores `?dc`, so only pages of the serving agent's datacenter may
   * write. `global`: replicated from the primary datacenter, where it is reread and written.
   */
  readonly reach: "agent" | "datacenter" | "global";
  /** Set for a global object whose route ignores `?dc`: it reaches the primary of the serving agent's datacenter. */
  readonly usesAgentPrimary?: true;
  /** The page's if absent or "". Null for kinds outside of namespaces, such as nodes. */
  readonly namespace?: string | null | undefined;
  /** Set for an object imported from a peer, which is read-only. */
  readonly peer?: string | undefined;
}

/** `Target` is what the operator saw, and `Input` is what they typed or chose for it. */
export interface Writer<Target, Input = undefined, Result = void> {
  identify(target: Target): Identity;
  /** Rejects with `RefusedWrite`, or like a request. */
  write(agent: WriteAgent, target: Target, input: Input): Promise<Result>;
}

export type RefusalReason =
  | "gone"
  | "changed"
  | "taken"
  | "otherDatacenter"
  | "otherNamespace"
  | "imported"
  | "cancelled";

/** A write was withheld, because it is no longer what the operator chose. */
export class RefusedWrite extends Error {
  readonly reason: RefusalReason;

  constructor(reason: RefusalReason) {
    super(reason);
    this.reason = reason;
  }
}

/** Tests whether a write that failed with `error` may have been applied. Status 200 is an unreadable response. */
export function leavesOutcomeOpen(error: unknown): boolean {
  const problem = problemOf(error);
  if (problem?.kind === "refused") {
    return problem.status === 200 || isOutageResponse(problem.status, problem.text);
  }
  return problem?.kind === "silent" || problem?.kind === "leaderless";
}

/** Resolves to undefined if the agent reports that the object does not exist. */
export async function ifPresent<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request;
  } catch (error) {
    if (problemOf(error)?.kind === "missing") return undefined;
    throw error;
  }
}

/** Rereads a target. Rejects as `gone` if the read finds nothing. */
export async function requirePresent<T>(read: Promise<T | undefined>): Promise<T> {
  const found = await ifPresent(read);
  if (found === undefined) throw new RefusedWrite("gone");
  return found;
}

/** Resolves to undefined if no server answers. For the checks before a write that the agent performs by itself. */
export async function ifServersAnswer<T>(read: Promise<T>): Promise<T | undefined> {
  try {
    return await read;
  } catch (error) {
    if (isTransientError(error)) return undefined;
    throw error;
  }
}

/** Finds the locks of one session. */
import { problemOf } from "../../../client/http/problem.ts";
import { readLocks } from "../../../client/locks/lock-list.ts";
import type { AgentApi } from "../../data/live.ts";

export interface SessionLocks {
  /** Keys that only this session holds, and those that it holds together with others. */
  readonly alone: readonly string[];
  readonly shared: readonly string[];
  readonly awaited: readonly string[];
  /** False if ACLs hide locks, or the agent cannot list them. Anonymous callers never learn of the former. */
  readonly isComplete: boolean;
}

/** Reads all pages, since the API filters by session only for one key. Rejects like a request. */
export async function readSessionLocks(
  agent: AgentApi,
  id: string,
  signal: AbortSignal,
): Promise<SessionLocks> {
  const locks = { alone: [] as string[], shared: [] as string[], awaited: [] as string[], isComplete: true };
  const isOwn = ({ Session }: { readonly Session: string }): boolean =>
    Session.toLowerCase() === id.toLowerCase();

  try {
    let after: string | undefined;
    do {
      const { found, isFiltered } = await readLocks(agent, "", { recurse: true, after, signal });
      if (isFiltered === true) locks.isComplete = false;
      for (const { Key, Holders, Waiters } of found) {
        if (Holders.some(isOwn)) locks[Holders.length > 1 ? "shared" : "alone"].push(Key);
        if (Waiters.some(isOwn)) locks.awaited.push(Key);
      }
      after = found.at(-1)?.Key;
    } while (after !== undefined);
    return locks;
  } catch (error) {
    const kind = problemOf(error)?.kind;
    if (kind !== "absent" && kind !== "missing" && kind !== "denied") throw error;
    return { ...locks, isComplete: false };
  }
}

/**
 * Remembers the servers' gossip addresses with `rejoin_after_leave`, for when those in `retry_join` have been replaced.
 *
 * The gossip snapshot is not enough: it forgets the servers that stop before this agent, and is tried only once.
 */
import type { PrivateFile } from "../../agent/files.ts";
import type { Config } from "../../config/config.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import type { MemberPool } from "../../ports/members.ts";
import { isServer, joinAddresses } from "../../wire/gossip/agent-tags.ts";

interface KnownServersDeps {
  readonly config: Config;
  readonly lan: Pick<MemberPool, "members" | "onMember">;
  /** Holds `retry_join` in its first line, then one address in each line. */
  readonly file: PrivateFile | undefined;
  readonly log: Log;
}

export interface KnownServers extends Disposable {
  addresses(): readonly string[];
}

/** Runs until disposed. Ignores servers stored under another `retry_join`, which may be another cluster's. */
export async function trackKnownServers({ config, lan, file, log }: KnownServersDeps): Promise<KnownServers> {
  const warn = (error: unknown): undefined => {
    log.warn("failed to access the file of known servers", { error: messageOf(error) });
  };
  const header = JSON.stringify(config.join.retryLan);
  const [storedHeader, ...stored] = ((await file?.read().catch(warn)) ?? "").split("\n");
  let known: readonly string[] = storedHeader === header ? stored : [];
  const record = (): void => {
    const others = lan.members().filter(({ name, status }) => name !== config.nodeName && status !== "left");
    const next = joinAddresses(others).toSorted();
    if (next.length === 0 || next.join() === known.join()) return;
    known = next;
    file?.write([header, ...next].join("\n")).catch(warn);
  };
  record();
  const following = lan.onMember(({ kind, member }) => {
    if (kind !== "reap" && isServer(member)) record();
  });
  return { addresses: () => known, [Symbol.dispose]: () => following[Symbol.dispose]() };
}

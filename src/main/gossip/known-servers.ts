/**
 * Remembers the servers' gossip addresses with `rejoin_after_leave`, for when those in `retry_join` have been replaced.
 * Every agent also records `retry_join`, to detect a change at its next start.
 *
 * The gossip snapshot is not enough: it forgets the servers that stop before this agent.
 */
import type { PrivateFile } from "../../agent/files.ts";
import type { Config } from "../../config/config.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import type { MemberPool } from "../../ports/members.ts";
import { fnv64 } from "../../lib/bytes/fnv64.ts";
import { isServer, joinAddresses } from "../../wire/gossip/agent-tags.ts";

interface KnownServersDeps {
  readonly config: Config;
  readonly lan: Pick<MemberPool, "members" | "onMember">;
  /** Holds `retry_join` or its hash in its first line, then one address in each line. */
  readonly file: PrivateFile | undefined;
  readonly log: Log;
}

export interface KnownServers extends Disposable {
  /** True if the last run had another `retry_join`. False if it has recorded none. */
  readonly isChanged: boolean;
  addresses(): readonly string[];
  /** Records `retry_join`, once it has been joined. */
  joined(): void;
}

/** Runs until disposed. Ignores servers stored under another `retry_join`, which may be another cluster's. */
export async function trackKnownServers({ config, lan, file, log }: KnownServersDeps): Promise<KnownServers> {
  const warn = (error: unknown): undefined => {
    log.warn("failed to access the file of known servers", { error: messageOf(error) });
  };

  const { retryLan, rejoinAfterLeave } = config.join;
  const remembers = rejoinAfterLeave && retryLan.length > 0;
  // Cloud queries may hold secrets, so the header is a hash. A stored file may have the plain list.
  const list = JSON.stringify(retryLan);
  const hash = JSON.stringify(fnv64(new TextEncoder().encode(list)));

  const [storedHeader = "", ...stored] = ((await file?.read().catch(warn)) ?? "").split("\n");
  let isRecorded = storedHeader === list || storedHeader === hash;
  const isChanged = !isRecorded && storedHeader !== "";
  let known: readonly string[] = isRecorded && remembers ? stored : [];

  const write = (): void => {
    isRecorded = true;
    file?.write([hash, ...known].join("\n")).catch(warn);
  };

  const record = (): void => {
    if (!remembers) return;
    const others = lan.members().filter(({ name, status }) => name !== config.nodeName && status !== "left");
    const next = joinAddresses(others).toSorted();
    if (next.length === 0 || next.join() === known.join()) return;
    known = next;
    // A new `retry_join` stays an instruction until it has been joined.
    if (isRecorded || !isChanged) write();
  };

  record();
  const following = lan.onMember(({ kind, member }) => {
    if (kind !== "reap" && isServer(member)) record();
  });

  return {
    isChanged,
    joined: () => (isRecorded ? undefined : write()),
    addresses: () => known,
    [Symbol.dispose]: () => following[Symbol.dispose](),
  };
}

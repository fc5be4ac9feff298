import { call } from "../http/api.ts";
import { flag } from "../json/reader.ts";
import { durationParameter } from "../http/duration-parameter.ts";
import { SessionLock } from "./session-lock.ts";
import type { LockOptions, LockProtocol, SharedLock } from "./shared-lock.ts";

interface Barrier {
  readonly key: string;
  readonly count: number;
  readonly round: number;
}

/** Returns a lock that is acquired when the barrier opens. Its release only ends the session. */
export function barrierWait({ key, count, round }: Barrier, options: LockOptions): SharedLock {
  const protocol: LockProtocol = {
    noun: "Lock",
    hasLockDelay: true,
    attempt: async (session, { waitMs, signal }) => {
      const query = { session, count, round, wait: durationParameter(waitMs) };
      const isOpen = await call(options.client, "PUT /v1/barrier/{key}", { key, query, signal, to: flag });
      return isOpen ? { kind: "held", token: undefined } : { kind: "refused", retry: "at-once" };
    },
    release: () => Promise.resolve(),
  };
  return new SessionLock(protocol, options);
}

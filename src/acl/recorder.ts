/**
 * Records the permission checks of selected tokens, so that a policy can be generated from them.
 *
 * `watched` returns its argument while nothing is recorded. Otherwise each permission and name is recorded once; a list
 * request records every row that it checks.
 */
import type { Clock } from "../lib/clock.ts";
import { isNamespaced, type Permission } from "../wire/acl/permission.ts";
import { probing, type Authorizer } from "./authorizer.ts";

/** One recorded check. `any` means that one matching name was enough. */
export interface RecordedPermission {
  readonly permission: Permission;
  readonly name: string;
  readonly names: "one" | "all" | "any";
  readonly isAllowed: boolean;
  /** Set if only `probing` checks have failed. That is no denial, but no generated prefix may cover the name. */
  readonly isProbe?: true;
  /** Absent for the default namespace, and for cluster-wide permissions. */
  readonly namespace?: string;
}

/** Limits of recordings. Further notes are counted and dropped. */
export interface RecorderLimits {
  readonly recordingsMax: number;
  readonly permissionsMax: number;
  /** Total length of all names, in characters. */
  readonly namesLengthMax: number;
}
export const recorderLimits: RecorderLimits = {
  recordingsMax: 16,
  permissionsMax: 20_000,
  namesLengthMax: 4_000_000,
};

export interface Recording {
  /** False once the duration has elapsed. The notes remain. */
  readonly isRunning: boolean;
  readonly permissions: readonly RecordedPermission[];
  /** Number of checks dropped because of the limits. */
  readonly dropped: number;
}

export class AclRecorder {
  readonly #clock: Clock;
  readonly #limits: RecorderLimits;
  readonly #recordings = new Map<string, RecordingBuffer>();
  readonly #startListeners: (() => void)[] = [];
  #watched = new WeakMap<Authorizer, Authorizer>();
  readonly #unwatched = new WeakMap<Authorizer, Authorizer>();

  constructor(clock: Clock, limits: RecorderLimits = recorderLimits) {
    this.#clock = clock;
    this.#limits = limits;
  }

  /** Starts or restarts recording for an accessor ID. Evicts the oldest recording at the limit. */
  start(accessor: string, durationMs: number): void {
    this.stop(accessor);
    const [oldest] = this.#recordings.keys();
    if (this.#recordings.size >= this.#limits.recordingsMax && oldest !== undefined) this.stop(oldest);
    const recording = new RecordingBuffer(this.#limits);
    recording.timer = this.#clock.after(durationMs, () => this.#end(recording));
    this.#recordings.set(accessor, recording);
    for (const listener of this.#startListeners) listener();
  }

  /** Calls `listener` whenever a recording starts. */
  onStart(listener: () => void): void {
    this.#startListeners.push(listener);
  }

  isRecording(accessor: string): boolean {
    return this.#recordings.get(accessor)?.isRunning === true;
  }

  /** Ends a recording and discards its notes. */
  stop(accessor: string): void {
    const recording = this.#recordings.get(accessor);
    if (recording === undefined) return;
    recording.timer?.[Symbol.dispose]();
    this.#end(recording);
    this.#recordings.delete(accessor);
  }

  of(accessor: string): Recording | undefined {
    const recording = this.#recordings.get(accessor);
    return (
      recording && {
        isRunning: recording.isRunning,
        permissions: recording.permissions(),
        dropped: recording.dropped,
      }
    );
  }

  /** Returns a cached recording wrapper, or `authorizer` itself if its token is not being recorded. */
  watched(authorizer: Authorizer): Authorizer {
    if (this.#recordings.size === 0) return authorizer;
    const recording = this.#recordings.get(authorizer.accessor);
    if (recording === undefined || !recording.isRunning) return authorizer;
    const known = this.#watched.get(authorizer);
    if (known !== undefined) return known;
    const bind = (namespace: string): Authorizer => this.watched(authorizer.in(namespace));
    const probe = recorded(
      authorizer,
      (entry) => recording.add(entry.isAllowed ? entry : { ...entry, isProbe: true }),
      (namespace) => probing(bind(namespace)),
    );
    const watched = { ...recorded(authorizer, (entry) => recording.add(entry), bind), probe };
    this.#watched.set(authorizer, watched);
    this.#unwatched.set(watched, authorizer);
    return watched;
  }

  /** Returns the unwrapped authorizer, for checks that must not be recorded, such as access to the recording itself. */
  unwatched(authorizer: Authorizer): Authorizer {
    return this.#unwatched.get(authorizer) ?? authorizer;
  }

  #end(recording: RecordingBuffer): void {
    recording.isRunning = false;
    // The next recording must not reuse wrappers bound to this one.
    this.#watched = new WeakMap();
  }
}

class RecordingBuffer {
  readonly #limits: RecorderLimits;
  readonly #permissions = new Map<string, RecordedPermission>();
  #namesLength = 0;
  isRunning = true;
  dropped = 0;
  timer: Disposable | undefined;

  constructor(limits: RecorderLimits) {
    this.#limits = limits;
  }

  permissions(): readonly RecordedPermission[] {
    return [...this.#permissions.values()];
  }

  add(entry: RecordedPermission): boolean {
    if (!this.isRunning) return entry.isAllowed;
    const key = `${entry.permission} ${entry.names} ${entry.namespace ?? ""} ${entry.name}`;
    const isKnown = this.#permissions.has(key);
    if (isKnown && entry.isProbe) return false;

    const isFull =
      this.#permissions.size >= this.#limits.permissionsMax ||
      this.#namesLength + entry.name.length > this.#limits.namesLengthMax;
    if (!isKnown && isFull) {
      this.dropped += 1;
      return entry.isAllowed;
    }
    if (!isKnown) this.#namesLength += entry.name.length;
    this.#permissions.set(key, entry);
    return entry.isAllowed;
  }
}

/** `record` returns the result of its check. */
function recorded(
  authorizer: Authorizer,
  record: (entry: RecordedPermission) => boolean,
  bind: Authorizer["in"],
): Authorizer {
  const { namespace, tokenNamespace } = authorizer;
  const add = (entry: RecordedPermission): boolean =>
    record(namespace !== "" && isNamespaced(entry.permission) ? { ...entry, namespace } : entry);

  return {
    namespace,
    tokenNamespace,
    in: bind,
    mayNamespace: (level) => authorizer.mayNamespace(level),
    mayAnywhere: (permission) =>
      add({ permission, name: "", names: "any", isAllowed: authorizer.mayAnywhere(permission) }),
    mayEverywhere: (permission) =>
      add({ permission, name: "", names: "all", isAllowed: authorizer.mayEverywhere(permission) }),
    accessor: authorizer.accessor,
    tokenName: authorizer.tokenName,
    tokenDescription: authorizer.tokenDescription,
    tokenCreatedAtNs: authorizer.tokenCreatedAtNs,
    revision: authorizer.revision,
    links: authorizer.links,
    // Disables the shortcuts for unlimited tokens, so that their checks are recorded too.
    isUnlimited: false,
    may: (permission, name = "") =>
      add({ permission, name, names: "one", isAllowed: authorizer.may(permission, name) }),
    mayAll: (permission, name) =>
      add({ permission, name, names: "all", isAllowed: authorizer.mayAll(permission, name) }),
    maySome: (permission) =>
      add({ permission, name: "", names: "any", isAllowed: authorizer.maySome(permission) }),
    mayReadImported: (kind) => {
      const isAllowed = authorizer.mayReadImported(kind);
      // `service:write` already grants this, so it must not produce a rule.
      const isByService = isAllowed && !authorizer.mayAll(`${kind}:read`, "");
      return add(
        isByService
          ? { permission: "service:write", name: "", names: "any", isAllowed }
          : { permission: `${kind}:read`, name: "", names: "all", isAllowed },
      );
    },
  };
}

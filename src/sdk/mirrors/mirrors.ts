/** Mirrors, which copy a KV prefix from another cluster. */
import type { RoutePath } from "../../client/http/route.ts";
import { writtenTarget } from "../../domain/mirrors.ts";
import type { Call, Given } from "../calls.ts";
import type { CallOptions } from "../options.ts";
import type { Mirror, MirrorDefinition } from "../routes.schema.ts";

/** Settings of a mirror. */
export type MirrorSettings = Given<Omit<MirrorDefinition, "Name">>;

/** Manages the mirrors of a namespace. Reads need `operator:read`, and changes `operator:write`. */
export interface Mirrors {
  /** Lists the mirrors with their state, lag and last error. */
  list(options?: CallOptions): Promise<readonly Mirror[]>;
  /** Rejects with `NOT_FOUND` if there is no such mirror. */
  read(name: string, options?: CallOptions): Promise<Mirror>;
  /** Creates a mirror, and returns before its first copy. Rejects if the name is taken. */
  create(
    name: string,
    settings: MirrorSettings & { readonly From: readonly string[]; readonly Prefix: string },
    options?: CallOptions,
  ): Promise<Mirror>;
  /** Changes the given settings, and keeps the others. Rejects if the mirror is changed meanwhile. */
  update(name: string, changes: MirrorSettings, options?: CallOptions): Promise<Mirror>;
  /** Stops copying, and allows local writes. */
  pause(name: string, options?: CallOptions): Promise<Mirror>;
  /** Resumes a paused or stopped mirror. `confirm` allows the deletion with this `Status.Deletion.ID`. */
  resume(name: string, options?: CallOptions & { readonly confirm?: string }): Promise<Mirror>;
  /** Deletes a mirror. Its keys stay, and become writable. */
  delete(name: string, options?: CallOptions): Promise<void>;
}

type Calls = { readonly [M in "GET" | "PUT" | "DELETE" as Lowercase<M>]: Call<M, CallOptions> };

const paths = {
  all: "/v1/mirrors" satisfies RoutePath,
  one: "/v1/mirror/{name}" satisfies RoutePath,
  pause: "/v1/mirror/{name}/pause" satisfies RoutePath,
  resume: "/v1/mirror/{name}/resume" satisfies RoutePath,
} as const;

export function openMirrors(calls: Calls): Mirrors {
  const read: Mirrors["read"] = (name, options) => calls.get(paths.one, { name }, options);

  return {
    list: (options) => calls.get(paths.all, {}, options),
    read,
    create: (name, body, options) => calls.put(paths.one, { name, body, cas: 0 }, options),
    update: async (name, changes, options) => {
      const stored = await read(name, options);
      const { From, Prefix, Exclude, SourceNamespace, Delay, MaxDeletePercent } = stored;
      const body = {
        From,
        Prefix,
        TargetPrefix: writtenTarget(stored),
        Exclude,
        SourceNamespace,
        Delay,
        MaxDeletePercent,
        ...defined(changes),
        TLS: { ...stored.TLS, ...defined(changes.TLS ?? {}) },
      };
      return calls.put(paths.one, { name, body, cas: stored.ModifyIndex }, options);
    },
    pause: (name, options) => calls.put(paths.pause, { name }, options),
    resume: (name, { confirm = "", ...options } = {}) => calls.put(paths.resume, { name, confirm }, options),
    delete: (name, options) => calls.delete(paths.one, { name }, options),
  };
}

/** Drops the fields that are `undefined`, which would otherwise reset a stored setting. */
function defined(settings: object): object {
  return Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== undefined));
}

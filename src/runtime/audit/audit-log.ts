/** Audit log: writes one event at the start and one at the end of a request to every matching sink. */
import { randomUUID } from "node:crypto";
import type { AuditSinkConfig } from "../../config/config.ts";
import type {
  AuditDetails,
  AuditedObject,
  AuditedRequest,
  AuditedToken,
  AuditLog,
  AuditTrail,
} from "../../ports/audit.ts";
import { AuditEvents, renderAuth, type AuditOutcome } from "../../wire/audit/event.ts";
import { AuditFilter } from "../../wire/audit/filter.ts";
import { objectFields } from "../../wire/audit/objects.ts";
import { AuditFile, type AuditFileDeps } from "./audit-file.ts";

export interface AuditLogDeps extends AuditFileDeps {
  /** Returns the same object while a token is unchanged. An unknown token or a rejection yields `undefined`. */
  identify(secret: string): Promise<AuditedToken | undefined> | AuditedToken | undefined;
}

/** An audit log that the agent closes on shutdown. */
export interface OpenAuditLog extends AuditLog {
  close(): Promise<void>;
}

interface Sink {
  readonly filter: AuditFilter;
  readonly file: AuditFile;
  readonly isEnforced: boolean;
}

/** Throws `AuditFileError`. */
export function openAuditLog(sinks: readonly AuditSinkConfig[], deps: AuditLogDeps): OpenAuditLog {
  const open: readonly Sink[] = sinks.map((sink) => ({
    filter: new AuditFilter(sink),
    file: new AuditFile(sink, deps),
    isEnforced: sink.isEnforced,
  }));
  const trailDeps = { ...deps, timestamp: timestamps(), auth: auths() };
  const identifying = new Set<Promise<void>>();

  return {
    wants: (call, status) =>
      open.some(
        ({ filter }) =>
          filter.verdictOn(call) !== "no" && (status === undefined || filter.wantsStatus(status)),
      ),

    begin: (request) => {
      const trail = new Trail(open, request, trailDeps);
      const { identified } = trail;
      if (identified !== undefined) {
        identifying.add(identified);
        void identified.then(() => identifying.delete(identified));
      }
      return trail;
    },

    close: async () => {
      await Promise.all(identifying);
      for (const { file } of open) await file.flushed();
    },
  };
}

/** Returns a formatter that repeats its text within a millisecond. */
function timestamps(): (atMs: number) => string {
  let lastMs = Number.NaN;
  let text = "";
  return (atMs) => {
    if (atMs !== lastMs) text = new Date(atMs).toISOString();
    lastMs = atMs;
    return text;
  };
}

/** Returns a function that renders each token once. */
function auths(): (token: AuditedToken | undefined) => string {
  const rendered = new WeakMap<AuditedToken, string>();
  return (token) => {
    if (token === undefined) return "{}";
    let text = rendered.get(token);
    if (text === undefined) {
      text = renderAuth(token);
      rendered.set(token, text);
    }
    return text;
  };
}

interface TrailDeps extends AuditLogDeps {
  readonly auth: (token: AuditedToken | undefined) => string;
  readonly timestamp: (atMs: number) => string;
}

class Trail implements AuditTrail {
  readonly #sinks: Sink[] = [];
  /** The sinks that wait for the keys in the body. */
  #undecided: Sink[] | undefined;
  readonly #request: AuditedRequest;
  readonly #deps: TrailDeps;
  #token: AuditedToken | undefined;
  /** Absent until a sink records the request. */
  #events: AuditEvents | undefined;
  /** Resolves when the token is known. Absent if no lookup is pending. */
  readonly identified: Promise<void> | undefined;
  readonly admitted: Promise<void> | undefined;

  constructor(sinks: readonly Sink[], request: AuditedRequest, deps: TrailDeps) {
    for (const sink of sinks) {
      const verdict = sink.filter.verdictOn(request);
      if (verdict === "yes") this.#sinks.push(sink);
      else if (verdict === "maybe") (this.#undecided ??= []).push(sink);
    }

    this.#request = request;
    this.#deps = deps;
    const token = deps.identify(request.secret);
    if (token instanceof Promise) {
      this.identified = token.then(
        (found) => void (this.#token = found),
        // The request handler reports the token error to the caller.
        () => undefined,
      );
    } else this.#token = token;
    // A copy, since `include` may add sinks before the token is known.
    this.admitted = this.#admit(this.#undecided === undefined ? this.#sinks : [...this.#sinks]);
  }

  include(objects: () => Iterable<AuditedObject>): Promise<void> | undefined {
    const undecided = this.#undecided;
    if (undecided === undefined) return undefined;
    const added = undecided.filter(({ filter }) => filter.wantsObjects(objects()));
    this.#undecided = undecided.filter((sink) => !added.includes(sink));
    this.#sinks.push(...added);
    return this.#admit(added);
  }

  end(status: string, error: string | undefined, details?: AuditDetails): void {
    if (!this.#sinks.some(({ filter }) => filter.wantsStatus(status))) return;
    const atMs = this.#deps.clock.wallMs();
    const outcome = {
      response: { status, error, filtered: details?.isFiltered === true || undefined },
      objects: details?.objects && objectFields(details.objects),
    };
    const write = (): void => {
      const text = this.#render(atMs, outcome);
      for (const { file, filter } of this.#sinks) if (filter.wantsStatus(status)) file.add(text);
    };
    if (this.identified === undefined) write();
    else void this.identified.then(write);
  }

  #admit(sinks: readonly Sink[]): Promise<void> | undefined {
    const started = this.identified?.then(() => this.#start(sinks)) ?? this.#start(sinks);
    // Only enforced sinks delay the request.
    return sinks.some(({ isEnforced }) => isEnforced) ? started : undefined;
  }

  /** Writes the start event. Resolves when all enforced sinks have written it. */
  #start(sinks: readonly Sink[]): Promise<void> | undefined {
    let text: string | undefined;
    let written: Promise<void>[] | undefined;
    for (const { file, filter, isEnforced } of sinks) {
      if (filter.needsStatus) continue;
      text ??= this.#render(this.#deps.clock.wallMs(), undefined);
      if (isEnforced) (written ??= []).push(file.addEnforced(text));
      else file.add(text);
    }
    return written && Promise.all(written).then(() => undefined);
  }

  #render(atMs: number, outcome: AuditOutcome | undefined): string {
    this.#events ??= new AuditEvents(this.#request, randomUUID(), this.#deps.auth(this.#token));
    return this.#events.render({ id: randomUUID(), at: this.#deps.timestamp(atMs), outcome });
  }
}

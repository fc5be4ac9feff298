/** Audit log: writes one event at the start and one at the end of a request to every matching sink. */
import { randomUUID } from "node:crypto";
import type { AuditSinkConfig } from "../../config/config.ts";
import type { AuditedRequest, AuditLog, AuditTrail } from "../../ports/audit.ts";
import { AuditEvents, type AuditEventFields } from "../../wire/audit/event.ts";
import { AuditFilter } from "../../wire/audit/filter.ts";
import { AuditFile, type AuditFileDeps } from "./audit-file.ts";

export interface AuditLogDeps extends AuditFileDeps {
  /** Resolves a token's accessor ID. An unknown token or a rejection yields `undefined`. */
  identify(secret: string): Promise<string | undefined> | string | undefined;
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
  const trailDeps = { ...deps, timestamp: timestamps() };
  const identifying = new Set<Promise<void>>();

  return {
    wants: (operation, endpoint, status) =>
      open.some(
        ({ filter }) =>
          filter.wants(operation, endpoint) && (status === undefined || filter.wantsStatus(status)),
      ),

    begin: (request) => {
      const wanting = open.filter(({ filter }) => filter.wants(request.operation, request.endpoint));
      const trail = new Trail(wanting, request, trailDeps);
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

interface TrailDeps extends AuditLogDeps {
  readonly timestamp: (atMs: number) => string;
}

class Trail implements AuditTrail {
  readonly #sinks: readonly Sink[];
  readonly #request: AuditedRequest;
  readonly #deps: TrailDeps;
  #accessor: string | undefined;
  /** Absent until a sink records the request. */
  #events: AuditEvents | undefined;
  /** Resolves when the token's accessor ID is known. Absent if no lookup is pending. */
  readonly identified: Promise<void> | undefined;
  readonly admitted: Promise<void> | undefined;

  constructor(sinks: readonly Sink[], request: AuditedRequest, deps: TrailDeps) {
    this.#sinks = sinks;
    this.#request = request;
    this.#deps = deps;
    const accessor = deps.identify(request.secret);
    if (accessor instanceof Promise) {
      this.identified = accessor.then(
        (found) => void (this.#accessor = found),
        // The request handler reports the token error to the caller.
        () => undefined,
      );
    } else this.#accessor = accessor;
    const started = this.identified?.then(() => this.#start()) ?? this.#start();
    // Only enforced sinks delay the request.
    this.admitted = sinks.some(({ isEnforced }) => isEnforced) ? started : undefined;
  }

  end(status: string, error: string | undefined): void {
    if (!this.#sinks.some(({ filter }) => filter.wantsStatus(status))) return;
    const atMs = this.#deps.clock.wallMs();
    const write = (): void => {
      const text = this.#render(atMs, { status, error });
      for (const { file, filter } of this.#sinks) if (filter.wantsStatus(status)) file.add(text);
    };
    if (this.identified === undefined) write();
    else void this.identified.then(write);
  }

  /** Writes the start event. Resolves when all enforced sinks have written it. */
  #start(): Promise<void> | undefined {
    let text: string | undefined;
    let written: Promise<void>[] | undefined;
    for (const { file, filter, isEnforced } of this.#sinks) {
      if (filter.needsStatus) continue;
      text ??= this.#render(this.#deps.clock.wallMs(), undefined);
      if (isEnforced) (written ??= []).push(file.addEnforced(text));
      else file.add(text);
    }
    return written && Promise.all(written).then(() => undefined);
  }

  #render(atMs: number, outcome: AuditEventFields["outcome"]): string {
    this.#events ??= new AuditEvents(this.#request, randomUUID(), this.#accessor);
    return this.#events.render({ id: randomUUID(), at: this.#deps.timestamp(atMs), outcome });
  }
}

/** Audit log: writes one event at the start and one at the end of a request to every matching sink. */
import { randomUUID } from "node:crypto";
import type { AuditSinkConfig } from "../../config/config.ts";
import type { AuditedRequest, AuditLog, AuditTrail } from "../../ports/audit.ts";
import { renderAuditEvent } from "../../wire/audit/event.ts";
import { AuditFilter } from "../../wire/audit/filter.ts";
import { AuditFile, type AuditFileDeps } from "./audit-file.ts";

export interface AuditLogDeps extends AuditFileDeps {
  /** Resolves a token's accessor ID. An unknown token or a rejection yields `undefined`. */
  identify(secret: string): Promise<string | undefined> | undefined;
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
  const identifying = new Set<Promise<void>>();
  return {
    wants: (operation, endpoint) => open.some(({ filter }) => filter.wants(operation, endpoint)),
    begin: (request) => {
      const wanting = open.filter(({ filter }) => filter.wants(request.operation, request.endpoint));
      const trail = new Trail(wanting, request, deps);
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

class Trail implements AuditTrail {
  readonly #sinks: readonly Sink[];
  readonly #request: AuditedRequest;
  readonly #deps: AuditLogDeps;
  readonly #requestId = randomUUID();
  #accessor: string | undefined;
  /** Resolves when the token's accessor ID is known. Absent if no lookup is pending. */
  readonly identified: Promise<void> | undefined;
  readonly admitted: Promise<void> | undefined;

  constructor(sinks: readonly Sink[], request: AuditedRequest, deps: AuditLogDeps) {
    this.#sinks = sinks;
    this.#request = request;
    this.#deps = deps;
    const accessor = deps.identify(request.secret);
    this.identified = accessor?.then(
      (found) => void (this.#accessor = found),
      // The request handler reports the token error to the caller.
      () => undefined,
    );
    const started = this.identified?.then(() => this.#start()) ?? this.#start();
    // Only enforced sinks delay the request.
    this.admitted = sinks.some(({ isEnforced }) => isEnforced) ? started : undefined;
  }

  end(status: string, error: string | undefined): void {
    const atMs = this.#deps.clock.wallMs();
    const write = (): void => {
      const wanting = this.#sinks.filter(({ filter }) => filter.wantsStatus(status));
      if (wanting.length === 0) return;
      const text = this.#event(atMs, { status, error });
      for (const { file } of wanting) file.add(text);
    };
    if (this.identified === undefined) write();
    else void this.identified.then(write);
  }

  /** Writes the start event. Resolves when all enforced sinks have written it. */
  #start(): Promise<void> | undefined {
    const wanting = this.#sinks.filter(({ filter }) => !filter.needsStatus);
    if (wanting.length === 0) return undefined;
    const text = this.#event(this.#deps.clock.wallMs(), undefined);
    const written: Promise<void>[] = [];
    for (const { file, isEnforced } of wanting) {
      if (isEnforced) written.push(file.addEnforced(text));
      else file.add(text);
    }
    return written.length === 0 ? undefined : Promise.all(written).then(() => undefined);
  }

  #event(
    atMs: number,
    outcome: { readonly status: string; readonly error: string | undefined } | undefined,
  ): string {
    return renderAuditEvent({
      id: randomUUID(),
      requestId: this.#requestId,
      at: new Date(atMs).toISOString(),
      request: this.#request,
      accessor: this.#accessor,
      ...(outcome === undefined ? {} : { outcome }),
    });
  }
}

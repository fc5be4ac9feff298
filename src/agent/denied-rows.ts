/** Handles the services and checks whose token the servers refuse: counts them, and reports their failures (A13). */
import { isDenial } from "../domain/errors/match.ts";
import { messageOf } from "../lib/errors.ts";
import type { Log } from "../lib/log.ts";
import type { Metrics } from "../lib/metrics.ts";
import { isTransient } from "../wire/rpc/error-text.ts";
import type { Rpc } from "../wire/rpc/method.ts";
import { catalogFailCheck } from "../wire/rpc/methods.ts";
import { inNamespace } from "../wire/rpc/namespaces.ts";
import { FailCheckRequest } from "../wire/structs/catalog.ts";
import type { NodeFacts } from "./catalog-comparison.ts";
import type { CheckRow, LocalState, Row } from "./registry/local-state.ts";
import type { OwnTokens } from "./registry/registration-token.ts";
import { selectRows, sendEach } from "./sync-rows.ts";

export interface DeniedRowsDeps {
  /** Sends the writes. */
  readonly updates: Rpc;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly state: LocalState;
  readonly node: NodeFacts;
  readonly tokens: OwnTokens;
  /** Called when the first row is denied, and when none is any more. */
  readonly onDenied?: ((isDenied: boolean) => void) | undefined;
}

export class DeniedRows {
  readonly #deps: DeniedRowsDeps;
  #count: number | undefined;

  constructor(deps: DeniedRowsDeps) {
    this.#deps = deps;
  }

  /** Marks them for another attempt. Only a write shows that a token works again, even if the catalog has the row. */
  retry(): void {
    for (const row of this.#rows()) row.inSync = false;
  }

  /** Ends a pass. Returns false if a report failed for lack of a server. */
  async report(isStopped: () => boolean): Promise<boolean> {
    const { state, metrics, onDenied } = this.#deps;
    if (isStopped()) return false;
    const count = this.#rows().length;
    if (count !== this.#count) metrics.gauge("agent.registrations.denied", count);
    if (count > 0 !== (this.#count ?? 0) > 0) onDenied?.(count > 0);
    this.#count = count;
    if (count === 0) return true;
    return sendEach(
      selectRows(state.checks, needsReport),
      async (id, row) => !isStopped() && this.#send(id, row),
    );
  }

  #rows(): readonly Row<unknown>[] {
    const { services, checks } = this.#deps.state;
    const denied: Row<unknown>[] = [];
    for (const rows of [services, checks]) {
      for (const row of rows.values()) if (isDenied(row)) denied.push(row);
    }
    return denied;
  }

  async #send(check: string, row: CheckRow): Promise<boolean> {
    const { updates, node, tokens, log } = this.#deps;
    if (row.value === undefined) return true;
    const { CheckID, ServiceID, ServiceName, Status, Output, Namespace } = row.value;
    const sender = { Datacenter: node.datacenter, Node: node.nodeName, Token: tokens.agent };
    const request = FailCheckRequest.make({ ...sender, CheckID, ServiceID, ServiceName, Status, Output });
    try {
      await updates.call(inNamespace(catalogFailCheck, Namespace), request);
      log.warn("Reported a failing check with the agent token. Register it with a valid token", { check });
    } catch (error) {
      log.warn("Failed to report a failing check with the agent token. The catalog may show it as healthy", {
        check,
        error: messageOf(error),
      });
      // A refusal may never end, so it waits for the next full sync.
      if (isTransient(error)) return false;
    }
    row.isReported = true;
    return true;
  }
}

function isDenied({ syncError, deleted }: Row<unknown>): boolean {
  return syncError !== undefined && !deleted && isDenial(syncError);
}

/** An initial status is no failure, and could not be taken back. */
function needsReport(row: CheckRow): boolean {
  return isDenied(row) && row.hasResult && row.value?.Status !== "passing" && row.isReported !== true;
}

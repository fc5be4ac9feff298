/** Decides from the sites' records and histories what a run does. Pure. */
import type { SiteFailure } from "../ask-all.ts";
import type { Site } from "../site.ts";
import { findReverted, type PastRollout } from "./history.ts";
import { runOf, type RolloutRecord } from "./record.ts";

export interface Standing {
  readonly record: RolloutRecord | undefined;
  readonly history: readonly PastRollout[];
}

export class Survey {
  /** The sites that answered. */
  readonly standings: ReadonlyMap<Site, Standing>;
  readonly failures: readonly SiteFailure[];
  /** The runs that have ended at some site. A site that was skipped or cut off may still have their record. */
  readonly ended = new Map<string, PastRollout>();

  constructor(standings: ReadonlyMap<Site, Standing>, failures: readonly SiteFailure[]) {
    this.standings = standings;
    this.failures = failures;
    for (const { history } of standings.values()) {
      for (const past of history) {
        if (this.ended.get(past.Run)?.Outcome !== "reverted") this.ended.set(past.Run, past);
      }
    }
  }

  /** Returns the records, of all files or of those with this ID. */
  records(id?: string): ReadonlyMap<Site, RolloutRecord> {
    return new Map(
      [...this.standings].flatMap(([site, { record }]) =>
        record !== undefined && record.ID === (id ?? record.ID) ? [[site, record] as const] : [],
      ),
    );
  }

  /** Returns the end of the record's run, if the record only remains to be removed. */
  spentBy(record: RolloutRecord): PastRollout | undefined {
    const past = this.ended.get(runOf(record));
    return past?.Outcome === "reverted" && stateOfRecord(record) === "changed" ? undefined : past;
  }

  /** Returns the site's record, unless it is spent. */
  activeAt(site: Site): RolloutRecord | undefined {
    const record = this.standings.get(site)?.record;
    return record && this.spentBy(record) === undefined ? record : undefined;
  }

  active(id?: string): readonly RolloutRecord[] {
    return [...this.records(id).keys()].flatMap((site) => this.activeAt(site) ?? []);
  }

  /** Returns the cause, if a revert of these files is unfinished. */
  revertReason(id: string): string | undefined {
    for (const record of this.records(id).values()) {
      const past = this.ended.get(runOf(record));
      // The others may have completed the roll-out, while they skipped the one site that knew of its revert.
      if (record.Stage === "reverted" && past?.Outcome !== "reverted") return record.Reason;
      if (past !== undefined && this.spentBy(record) === undefined) return past.Reason;
    }
    return undefined;
  }

  /**
   * Returns the latest roll-out of these files at some site, if it was reverted and no other has begun since.
   * `unprunedId` counts too, since pruning only adds to that change.
   */
  reverted(id: string, unprunedId: string): PastRollout | undefined {
    const found = [...this.standings].flatMap(([site, { history }]) => {
      const past = findReverted(history, id, unprunedId);
      return past === undefined ? [] : [{ site, past }];
    });
    // A record at a site that does not remember the revert may be older than it.
    return found.some(({ site }) => this.activeAt(site)?.ID === id) ? undefined : found[0]?.past;
  }

  /** Tests if the site's latest roll-out had these files, and passed these gates. */
  hasPassed(site: Site, { ID, Gates }: RolloutRecord): boolean {
    const last = this.standings.get(site)?.history.at(-1);
    return (
      last?.ID === ID && last.Outcome === "completed" && Gates.every((gate) => last.Gates.includes(gate))
    );
  }
}

/** Effect of the roll-out on a site's keys. `unknown`: a write there has failed, or the site has never answered. */
export type SiteState = "unchanged" | "changed" | "reverted" | "unknown";

export function stateOfRecord(record: RolloutRecord | undefined): SiteState {
  if (record === undefined || record.EarlierDigest === "") return "unchanged";
  return record.Stage === "reverted" ? "reverted" : "changed";
}

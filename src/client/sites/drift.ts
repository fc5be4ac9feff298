/**
 * Finds drift in two passes, so that memory does not grow with the number of sites times their content.
 *
 * The first pass streams each site through a digest, and groups the sites by it. The second holds the content of the
 * largest group, and streams one site of each other group past it.
 */
import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import { ProconsulError } from "../../lib/errors.ts";
import type { Difference } from "../snapshot/diff.ts";
import { changedPaths, leavesOf } from "../snapshot/fields.ts";
import {
  answersOf,
  askAll,
  failuresOf,
  type AskOptions,
  type SiteCall,
  type SiteFailure,
} from "./ask-all.ts";
import { visitContent, type ContentItem, type ContentSelection } from "./content.ts";
import { readOptionsOf } from "./leader-reads.ts";
import type { Site } from "./site.ts";

/** Sites with equal content. */
export interface DriftGroup {
  readonly digest: string;
  readonly itemCount: number;
  readonly sites: readonly Site[];
}

export interface Drift {
  /** Largest first; of equal ones, that with the earliest site. The first is the reference, and any other is drift. */
  readonly groups: readonly DriftGroup[];
  /** Sites in no group: they did not answer, or ACLs hide items from their token. */
  readonly failures: readonly SiteFailure[];
  /** Grouped sites without a leader. Their content may be outdated. */
  readonly stale: readonly Site[];
}

/** Groups the sites by content. The timeout limits each silence of a site, not its whole transfer. */
export async function groupSites(
  sites: readonly Site[],
  selection: ContentSelection,
  options: AskOptions,
): Promise<Drift> {
  const outcomes = await askAll<Scan>(sites, (site, call) => scan(site, { selection, call }), options);
  const answers = answersOf(outcomes);
  const groups = new Map<string, DriftGroup & { readonly sites: Site[] }>();
  for (const { site, value } of answers) {
    const group = groups.get(value.digest) ?? { digest: value.digest, itemCount: value.itemCount, sites: [] };
    group.sites.push(site);
    groups.set(value.digest, group);
  }
  return {
    groups: [...groups.values()].sort((a, b) => b.sites.length - a.sites.length),
    failures: failuresOf(outcomes),
    stale: answers.filter(({ value }) => value.isStale).map(({ site }) => site),
  };
}

/** The differences of one group from the reference. "added" means that only this group has the item. */
export interface DriftDetail {
  readonly group: DriftGroup;
  /** The first `differencesMax`, by kind and key. Their values are not redacted. */
  readonly differences: readonly Difference[];
  /** Number of all differences. */
  readonly count: number;
  /** Reason why the differences are unknown. */
  readonly problem: string | undefined;
}

export interface ExplainOptions extends Omit<AskOptions, "onOutcome"> {
  readonly differencesMax: number;
}

/** Yields the detail of each group but the first. It reads the next group only when asked for it. */
export async function* explainDrift(
  { groups: [reference, ...others] }: Drift,
  selection: ContentSelection,
  options: ExplainOptions,
): AsyncGenerator<DriftDetail> {
  if (reference === undefined || others.length === 0) return;
  const expected = await rescan(reference, { selection, options }, () => new ItemMap());
  for (const group of others) {
    const compared =
      typeof expected === "string"
        ? expected
        : await rescan(group, { selection, options }, () => new Comparison(expected, options.differencesMax));
    yield typeof compared === "string"
      ? { group, differences: [], count: 0, problem: compared }
      : { group, ...compared.finish(), problem: undefined };
  }
}

interface Collector {
  add(item: ContentItem): void;
}

interface Scan {
  readonly digest: string;
  readonly itemCount: number;
  readonly isStale: boolean;
}

async function scan(
  site: Site,
  { selection, call }: { readonly selection: ContentSelection; readonly call: SiteCall<Scan> },
  collector?: Collector,
): Promise<Scan> {
  call.renew();
  const reads = await readOptionsOf(site, call);
  call.renew();
  // A sum of hashes does not depend on the order of the items.
  const sum = new Uint32Array(8);
  let itemCount = 0;
  await visitContent(selection, {
    client: site.client,
    options: { ...reads, onBytes: call.renew },
    visit: (item) => {
      const hash = new Uint32Array(hashOf(item).buffer);
      for (const [at, word] of hash.entries()) sum[at] = (sum[at] ?? 0) + word;
      itemCount += 1;
      collector?.add(item);
    },
  });
  return { digest: bytesToHex(new Uint8Array(sum.buffer)), itemCount, isStale: reads.stale };
}

/** Two items have the same hash exactly if `changedPaths` finds nothing. */
function hashOf({ kind, key, fields }: ContentItem): Uint8Array {
  const leaves = [...leavesOf(fields)]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([path, leaf]) => [path, typeof leaf, String(leaf)]);
  return sha256(utf8ToBytes(JSON.stringify([kind, key, leaves])));
}

class ChangedContentError extends ProconsulError {
  readonly code = "client-changed-content";
}

const attemptsMax = 3;

/** Reads a group's content again, from the first site that still has it. Returns the reason if none does. */
async function rescan<Result extends Collector>(
  { sites, digest }: DriftGroup,
  { selection, options }: { readonly selection: ContentSelection; readonly options: ExplainOptions },
  create: () => Result,
): Promise<Result | string> {
  const reasons: string[] = [];
  for (const site of sites.slice(0, attemptsMax)) {
    const collector = create();
    const work = async (_: Site, call: SiteCall<Scan>): Promise<Scan> => {
      const scanned = await scan(site, { selection, call }, collector);
      if (scanned.digest !== digest) {
        throw new ChangedContentError("its content changed during the comparison");
      }
      return scanned;
    };
    const [failure] = failuresOf(await askAll([site], work, options));
    if (failure === undefined) return collector;
    reasons.push(`${site.name}: ${failure.reason}`);
  }
  return reasons.join("; ");
}

const idOf = ({ kind, key }: Pick<ContentItem, "kind" | "key">): string => `${kind}\0${key}`;

class ItemMap implements Collector {
  readonly items = new Map<string, ContentItem>();

  add(item: ContentItem): void {
    this.items.set(idOf(item), item);
  }
}

class Comparison implements Collector {
  readonly #unseen: Map<string, ContentItem>;
  readonly #limit: number;
  #differences: Difference[] = [];
  #count = 0;

  constructor(expected: ItemMap, limit: number) {
    this.#unseen = new Map(expected.items);
    this.#limit = limit;
  }

  add(item: ContentItem): void {
    const { kind, key, fields: after } = item;
    const before = this.#unseen.get(idOf(item))?.fields;
    this.#unseen.delete(idOf(item));
    const paths = before === undefined ? [] : changedPaths(before, after);
    if (before === undefined || paths.length > 0) {
      this.#record({ kind, key, change: before === undefined ? "added" : "changed", before, after, paths });
    }
  }

  finish(): Pick<DriftDetail, "differences" | "count"> {
    for (const { kind, key, fields } of this.#unseen.values()) {
      this.#record({ kind, key, change: "removed", before: fields, after: undefined, paths: [] });
    }
    this.#trim();
    return { differences: this.#differences, count: this.#count };
  }

  #record(difference: Difference): void {
    this.#count += 1;
    this.#differences.push(difference);
    if (this.#differences.length > 2 * this.#limit) this.#trim();
  }

  #trim(): void {
    this.#differences = this.#differences.sort((a, b) => (idOf(a) < idOf(b) ? -1 : 1)).slice(0, this.#limit);
  }
}

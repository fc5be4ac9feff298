/**
 * Loop detection. Each mirror stores the ranges of all clusters that feed its source, and its own cluster passes them
 * on. A mirror that finds its own target among them would copy its own writes. The feeds also reveal a
 * restore, and a halted mirror, anywhere earlier in a chain.
 */
import { namespaceText } from "../../domain/namespaces.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { secondNs } from "../../lib/duration.ts";
import { quoteGoBytes } from "../../lib/go/quote.ts";
import type { SourceFeed } from "../../ports/mirror-source.ts";
import { coversKey, mirrors, overlapsTree, type MirrorMapping } from "../../state/mirrors/mirrors.ts";
import type { Scope } from "../../state/store/scope.ts";
import type { MirrorStatus, StoredMirror } from "../../wire/mirrors/structs.ts";
import { historyIdOf, originOf } from "../leader/history-id.ts";

/** Bound on the feeds that a mirror stores, and on the length of each. A hub may collect the keys of many sites. */
const feedsMax = 1024;
const feedBytesMax = 2048;

const noPath = "" as ByteString;

/** Lists the ranges whose keys appear below a local prefix, beginning with that prefix itself. */
export function feedsOf(scope: Scope, prefix: ByteString): readonly SourceFeed[] {
  const own = { Cluster: historyIdOf(scope), Namespace: namespaceText(scope.namespace) };
  const copied = mirrors
    .all(scope)
    .filter((mirror) => overlapsTree(mirror, prefix))
    .flatMap(({ TargetPrefix, Feeds }) =>
      (Feeds ?? []).flatMap((feed): SourceFeed | [] => {
        const local = TargetPrefix + feed.Path;
        if (local.startsWith(prefix)) return { ...feed, Path: local.slice(prefix.length) as ByteString };
        if (!prefix.startsWith(local)) return [];
        return { ...feed, Prefix: (feed.Prefix + prefix.slice(local.length)) as ByteString, Path: noPath };
      }),
    );
  return [{ ...own, Prefix: prefix, Path: noPath }, ...copied];
}

/** Lists the local ranges below a prefix whose mirror, or an earlier one of its chain, does not copy. */
export function haltedFeeds(
  scope: Scope,
  prefix: ByteString,
  statusOf: (mirror: StoredMirror) => MirrorStatus,
): readonly SourceFeed[] {
  const own = { Cluster: historyIdOf(scope), Namespace: namespaceText(scope.namespace) };
  return mirrors.all(scope).flatMap((mirror): SourceFeed | [] => {
    if (!overlapsTree(mirror, prefix)) return [];
    const { State: state, UpstreamState, Lag } = statusOf(mirror);
    const State = state === "following" || state === "connecting" ? UpstreamState : state;
    if (State === "") return [];
    const Path = mirror.TargetPrefix.slice(prefix.length) as ByteString;
    return {
      ...own,
      Prefix: (prefix + Path) as ByteString,
      Path,
      State,
      LagSeconds: Math.floor(Lag / secondNs),
    };
  });
}

/** Returns the halted feed with the largest lag. */
export function worstHalted(feeds: readonly SourceFeed[]): SourceFeed | undefined {
  return feeds.filter(({ State }) => State).sort((a, b) => (b.LagSeconds ?? 0) - (a.LagSeconds ?? 0))[0];
}

/** Tests whether a known range comes from a new history that began with a restore. */
export function showsRestore(known: readonly SourceFeed[], feeds: readonly SourceFeed[]): boolean {
  const rangeOf = ({ Namespace, Prefix, Path }: SourceFeed): string =>
    JSON.stringify([Namespace, Prefix, Path]);
  const clusters = new Set(known.map(({ Cluster }) => Cluster));
  const ranges = new Set(known.map(rangeOf));
  return feeds.some(
    (feed) =>
      originOf(feed.Cluster) !== feed.Cluster && !clusters.has(feed.Cluster) && ranges.has(rangeOf(feed)),
  );
}

/** Selects the source's feeds that the mirror does not exclude. */
export function copiedFeeds(mirror: MirrorMapping, feeds: readonly SourceFeed[]): readonly SourceFeed[] {
  return feeds.filter(({ Path }) => coversKey(mirror, mirror.TargetPrefix + Path));
}

/** Returns as many ranges as a mirror may store. */
export function boundedFeeds(feeds: readonly SourceFeed[]): readonly SourceFeed[] {
  return feeds
    .filter(({ State }) => !State)
    .map(({ Cluster, Namespace, Prefix, Path }) => ({ Cluster, Namespace, Prefix, Path }))
    .filter((feed) => Object.values(feed).join("").length <= feedBytesMax)
    .slice(0, feedsMax);
}

/** Explains the loop that a mirror with these `copiedFeeds` closes, if any. */
export function loopProblem(
  scope: Scope,
  mirror: MirrorMapping,
  feeds: readonly SourceFeed[],
): string | undefined {
  const cluster = historyIdOf(scope);
  const namespace = namespaceText(scope.namespace);
  const own = feeds.find(
    ({ Cluster, Namespace, Prefix }) =>
      Cluster === cluster && cluster !== "" && Namespace === namespace && overlapsTree(mirror, Prefix),
  );
  return (
    own &&
    `it would form a loop: the source's keys come from ${quoteGoBytes(own.Prefix)} of this cluster, which overlaps the target ${quoteGoBytes(mirror.TargetPrefix)}`
  );
}

/**
 * Loop detection. Each mirror stores the ranges of all clusters that feed its source, and its own cluster passes them
 * on. A mirror that finds its own target among them would copy its own writes.
 */
import { namespaceText } from "../../domain/namespaces.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { quoteGoBytes } from "../../lib/go/quote.ts";
import type { SourceFeed } from "../../ports/mirror-source.ts";
import { coversKey, mirrors, overlapsTree, type MirrorMapping } from "../../state/mirrors/mirrors.ts";
import type { Scope } from "../../state/store/scope.ts";
import { historyIdOf } from "../leader/history-id.ts";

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

/** Selects the source's feeds that the mirror does not exclude. */
export function copiedFeeds(mirror: MirrorMapping, feeds: readonly SourceFeed[]): readonly SourceFeed[] {
  return feeds.filter(({ Path }) => coversKey(mirror, mirror.TargetPrefix + Path));
}

/** Returns as many feeds as a mirror may store. */
export function boundedFeeds(feeds: readonly SourceFeed[]): readonly SourceFeed[] {
  return feeds.filter((feed) => Object.values(feed).join("").length <= feedBytesMax).slice(0, feedsMax);
}

/** Explains the loop that a mirror with these `copiedFeeds` closes, if any. */
export function loopProblem(
  scope: Scope,
  mirror: MirrorMapping,
  feeds: readonly SourceFeed[],
): string | undefined {
  const [cluster, namespace] = [historyIdOf(scope), namespaceText(scope.namespace)];
  const own = feeds.find(
    ({ Cluster, Namespace, Prefix }) =>
      Cluster === cluster && cluster !== "" && Namespace === namespace && overlapsTree(mirror, Prefix),
  );
  return (
    own &&
    `it would form a loop: the source's keys come from ${quoteGoBytes(own.Prefix)} of this cluster, which overlaps the target ${quoteGoBytes(mirror.TargetPrefix)}`
  );
}

/**
 * Envoy stats tags: regexes that extract labels, such as the destination service, from metric names.
 *
 * A cluster is named `hash~subset.service.namespace.partition.datacenter.type.domain.consul`. Tag names and semantics
 * match Consul's, since dashboards depend on them. Source: command/connect/envoy/bootstrap_config.go (1.16).
 */
import type { Message } from "../envoy/proto.ts";

/** Expands a template: `@` is a name segment and `/` a literal dot. */
const patternOf = (template: string): string =>
  template.replaceAll("/", String.raw`\.`).replaceAll("@", "[^.]+");

/** The trust domain segment. It is a UUID in our own names, and a fixed length is cheapest to match. */
const domain = "(?:[^.]{36}|@)";
/** Skips the `local_app` and `local_agent` clusters, but not services with those names. */
const notLocal = "(?!local_a(?:pp|gent)/(?!default/))";
const hash = "(?:@~)?";
/** Matches a subset segment only if the name is longer than a plain service name. */
const subset = `(?:(?!(?:@/){4}${domain}/consul/)@/)?`;

/**
 * Regex template for each tag. Group 1 is the whole cluster name and group 2 the tag value.
 *
 * Envoy runs every regex on hundreds of metrics per cluster, with an engine that is slow at repetition and
 * backtracking. So segments are counted, fewest first, since most names have no subset or partition. This still
 * dominates Envoy's startup at 35 ms of CPU per cluster; plain optional groups take 90 ms.
 */
const clusterTemplates: Readonly<Record<string, string>> = {
  custom_hash: `(?:(@)~)?(?:@/){4,6}?${domain}`,
  service_subset: `${hash}(?:(@)/(?:@/)??)??(?:@/){4}${domain}`,
  service: `${hash}${subset}(@)/(?:@/){3,4}?${domain}`,
  namespace: `${subset}@/(@)/(?:@/){2,3}?${domain}`,
  partition: `@/@/(?:@/(?:(@)/)??)??@/internal[^.]*/${domain}`,
  datacenter: `(?:@/){2,4}?(@)/internal[^.]*/${domain}`,
  routing_type: `(?:@/){3,5}?(@)/${domain}`,
  trust_domain: `(?:@/){4,6}?(${domain})`,
  target: `((?:@/){2,4}?@)/@/${domain}`,
  full_target: `((?:@/){4,6}?${domain})`,
};

/** Cluster names of peered services have a different format. */
const peerPattern = patternOf(`^cluster/${notLocal}((?:@/){1,2}(@)/external/${domain}/consul/)`);

/** Listener names: `upstream.service.namespace.partition.datacenter`. */
const upstreamTemplates: Readonly<Record<string, string>> = {
  service: "upstream(?:_peered)?/((@)/(?:@/){1,3})",
  datacenter: "upstream/((?:@/){1,3}(@)/)",
  peer: "upstream_peered/((?:@/){1,2}(@)/)",
  namespace: "upstream(?:_peered)?/(@/(?:(@)/(?:@/)?)?@/)",
  partition: "upstream/(@/(?:@/(?:(@)/)?)?@/)",
};

/** Builds the tags that are extracted from metric names. */
function foundTags(omitsDeprecated: boolean): readonly Message[] {
  const tag = (name: string, regex: string): Message => ({ regex, tag_name: name });
  const templates = Object.entries(clusterTemplates);
  const now = templates.map(([name, template]) =>
    tag(
      `consul.destination.${name}`,
      patternOf(`^cluster/${notLocal}(?:passthrough~)?(${template}/consul/)`),
    ),
  );
  const upstream = Object.entries(upstreamTemplates).map(([name, template]) =>
    tag(`consul.upstream.${name}`, patternOf(`^(?:tcp|http)/${template}`)),
  );
  // Deprecated tag names that predate partitions and peering.
  const before = templates.flatMap(([name, template]) =>
    omitsDeprecated || name === "partition"
      ? []
      : [tag(`consul.${name}`, patternOf(`^cluster/${notLocal}(${template}/consul/)`))],
  );
  return [...now, tag("consul.destination.peer", peerPattern), ...upstream, ...before];
}

/** Parses `name=value`, or a bare name. */
function givenTag(text: string): { readonly name: string; readonly value: string } {
  const at = text.indexOf("=");
  if (at < 0) return { name: text.toLowerCase(), value: "1" };
  return { name: text.slice(0, at).toLowerCase(), value: text.slice(at + 1) };
}

/** Builds `stats_config`. User-supplied tags override the proxy's identity tags. */
export function statsConfig(o: {
  readonly given: readonly string[];
  readonly fixedTags: Readonly<Record<string, string>>;
  readonly omitsDeprecated: boolean;
}): Message {
  const fixed = (name: string, value: string): Message => ({ tag_name: name, fixed_value: value });
  const given = o.given.map(givenTag);
  const fixedTags = Object.entries(o.fixedTags).filter(
    ([name, value]) => value !== "" && !given.some((other) => other.name === name),
  );
  return {
    stats_tags: [
      ...given.map(({ name, value }) => fixed(name, value)),
      ...foundTags(o.omitsDeprecated),
      ...fixedTags.map(([name, value]) => fixed(name, value)),
    ],
    use_all_default_tags: true,
  };
}

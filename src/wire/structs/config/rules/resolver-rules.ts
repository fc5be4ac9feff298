/** Validates `service-resolver`. Source: Consul's config_entry_discoverychain.go. */
import { renderDuration } from "../../../../lib/duration.ts";
import { quoteGo } from "../../../../lib/go/quote.ts";
import { FilterError } from "../../../filter/filter-error.ts";
import { parseFilter } from "../../../filter/parse.ts";
import type {
  LoadBalancer,
  ServiceResolver,
  ServiceResolverFailover,
  ServiceResolverRedirect,
} from "../chain.ts";
import { localityRefusal } from "./defaults-rules.ts";
import { asMultiError, first, metaProblems, type Problems } from "./problems.ts";

type HasSubset = (name: string) => boolean;

export function* resolverProblems(entry: ServiceResolver): Problems {
  if (entry.Name === "") yield "Name is required";
  yield* asMultiError(metaProblems(entry.Meta));
  yield* subsetProblems(entry);
  const hasSubset: HasSubset = (name) => Object.hasOwn(entry.Subsets ?? {}, name);
  if (entry.DefaultSubset !== "" && !hasSubset(entry.DefaultSubset)) {
    yield `DefaultSubset ${quoteGo(entry.DefaultSubset)} is not a valid subset`;
  }
  if ((entry.PrioritizeByLocality?.Mode ?? "") !== "") yield localityRefusal;
  const failovers = Object.entries(entry.Failover ?? {});
  if (entry.Redirect !== null) {
    yield* first(enterpriseProblems(entry.Redirect), "Redirect: ");
    if (failovers.length > 0) yield "Redirect and Failover cannot both be set";
    yield* redirectProblems(entry.Redirect, entry.Name, hasSubset);
  }
  for (const [subset, failover] of failovers) {
    yield* failoverProblems(failover, { subset, name: entry.Name, hasSubset });
  }
  for (const name of ["ConnectTimeout", "RequestTimeout"] as const) {
    if (entry[name] < 0) yield `Bad ${name} '${renderDuration(entry[name])}', must be >= 0`;
  }
  if (entry.LoadBalancer !== null) yield* balancerProblems(entry.LoadBalancer);
}

const subsetForm = /^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/u;
const subsetLengthMax = 63;

function* subsetProblems({ Subsets }: ServiceResolver): Problems {
  for (const [name, { Filter: filter }] of Object.entries(Subsets ?? {})) {
    if (name === "") yield "Subset defined with empty name";
    const start = `Subset ${quoteGo(name)} is invalid: must be`;
    if (name.length > subsetLengthMax) yield `${start} non-empty and 63 characters or fewer`;
    if (!subsetForm.test(name)) {
      const ends = "begin or end with lower case alphanumeric characters";
      yield `${start} 63 characters or fewer, ${ends}, and contain lower case alphanumeric characters or '-' in between`;
    }
    const reason = filter === "" ? undefined : filterProblem(filter);
    if (reason !== undefined) yield `Filter for subset ${quoteGo(name)} is not a valid expression: ${reason}`;
  }
}

function filterProblem(filter: string): string | undefined {
  try {
    parseFilter(filter);
    return undefined;
  } catch (error) {
    if (error instanceof FilterError) return error.why;
    throw error;
  }
}

interface RedirectTarget {
  readonly Partition?: string;
  readonly SamenessGroup?: string;
}

function* enterpriseProblems({ Partition = "", SamenessGroup = "" }: RedirectTarget): Problems {
  if (Partition !== "" && Partition !== "default") yield "Setting Partition requires Consul Enterprise";
  if (SamenessGroup !== "") yield "Setting SamenessGroup requires Consul Enterprise";
}

function* redirectProblems(redirect: ServiceResolverRedirect, name: string, hasSubset: HasSubset): Problems {
  const { Service, ServiceSubset, Datacenter, Peer } = redirect;
  if (Service + ServiceSubset + Datacenter + Peer + redirect.Namespace === "") yield "Redirect is empty";
  if (Peer !== "" && ServiceSubset !== "") yield "Redirect.Peer cannot be set with Redirect.ServiceSubset";
  if (Peer !== "" && Datacenter !== "") yield "Redirect.Peer cannot be set with Redirect.Datacenter";
  if (Service === "" && ServiceSubset !== "") yield "Redirect.ServiceSubset defined without Redirect.Service";
  if (Service === "" && Peer !== "") yield "Redirect.Peer defined without Redirect.Service";
  if (ServiceSubset !== "" && Service === name && redirect.Namespace === "" && !hasSubset(ServiceSubset)) {
    yield `Redirect.ServiceSubset ${quoteGo(ServiceSubset)} is not a valid subset of ${quoteGo(name)}`;
  }
}

function* failoverProblems(
  failover: ServiceResolverFailover,
  {
    subset,
    name,
    hasSubset,
  }: { readonly subset: string; readonly name: string; readonly hasSubset: HasSubset },
): Problems {
  const location = `Bad Failover[${quoteGo(subset)}]`;
  const { Service, ServiceSubset } = failover;
  const datacenters = failover.Datacenters ?? [];
  const targets = failover.Targets ?? [];

  yield* first(enterpriseProblems(failover), `${location}: `);
  if (subset !== "*" && !hasSubset(subset)) yield `${location}: not a valid subset subset`;
  if (Service + ServiceSubset + failover.Namespace === "" && datacenters.length + targets.length === 0) {
    const fieldList = "Service, ServiceSubset, Namespace, Targets, SamenessGroup, or Datacenters";
    yield `${location}: one of ${fieldList} is required`;
  }
  if ((failover.Policy?.Mode ?? "") !== "") {
    yield `${location}: Setting failover policies requires Consul Enterprise`;
  }
  if (
    ServiceSubset !== "" &&
    (Service === "" || Service === name) &&
    failover.Namespace === "" &&
    !hasSubset(ServiceSubset)
  ) {
    yield `${location}: ServiceSubset ${quoteGo(ServiceSubset)} is not a valid subset of ${quoteGo(Service)}`;
  }

  yield* targetProblems(failover, { location, name, hasSubset });
  if (datacenters.includes("")) yield `${location}.Datacenters: found empty datacenter`;
}

function* targetProblems(
  { Service, ServiceSubset, Datacenters, Targets }: ServiceResolverFailover,
  {
    location,
    name,
    hasSubset,
  }: { readonly location: string; readonly name: string; readonly hasSubset: HasSubset },
): Problems {
  const targets = Targets ?? [];
  if (targets.length > 0) {
    if ((Datacenters ?? []).length > 0) yield `${location}: Targets cannot be set with Datacenters`;
    if (ServiceSubset !== "") yield `${location}: Targets cannot be set with ServiceSubset`;
    if (Service !== "") yield `${location}: Targets cannot be set with Service`;
  }

  for (const [at, target] of targets.entries()) {
    const start = `${location}.Targets[${at}]: `;
    yield* first(enterpriseProblems(target), start);
    if (target.Peer !== "" && target.ServiceSubset !== "") {
      yield `${start}Peer cannot be set with ServiceSubset`;
    }
    if (target.Peer !== "" && target.Datacenter !== "") yield `${start}Peer cannot be set with Datacenter`;
    const isOwn = (target.Service === "" || target.Service === name) && target.Namespace === "";
    if (target.ServiceSubset !== "" && isOwn && !hasSubset(target.ServiceSubset)) {
      yield `${start}ServiceSubset ${quoteGo(target.ServiceSubset)} is not a valid subset of ${quoteGo(name)}`;
    }
  }
}

const hashing: readonly string[] = ["maglev", "ring_hash"];
const policies: readonly string[] = ["", "random", "round_robin", "least_request", ...hashing];

function* balancerProblems(balancer: LoadBalancer): Problems {
  const policy = quoteGo(balancer.Policy);
  if (!policies.includes(balancer.Policy)) yield `Bad LoadBalancer policy: ${policy} is not supported`;
  const odd = `specified for incompatible load balancing policy ${policy}`;
  if (balancer.Policy !== "ring_hash" && balancer.RingHashConfig !== null) {
    yield `Bad LoadBalancer configuration. RingHashConfig ${odd}`;
  }
  if (balancer.Policy !== "least_request" && balancer.LeastRequestConfig !== null) {
    yield `Bad LoadBalancer configuration. LeastRequestConfig ${odd}`;
  }
  const rules = balancer.HashPolicies ?? [];
  if (rules.length > 0 && !hashing.includes(balancer.Policy)) {
    yield `Bad LoadBalancer configuration: HashPolicies specified for non-hash-based Policy: ${policy}`;
  }
  for (const [at, rule] of rules.entries()) {
    yield* first(hashProblems(rule), `Bad LoadBalancer HashPolicy[${at}]: `);
  }
}

function* hashProblems(rule: NonNullable<LoadBalancer["HashPolicies"]>[number]): Problems {
  const field = quoteGo(rule.Field);
  if (!["", "cookie", "header", "query_parameter"].includes(rule.Field)) {
    yield `${field} is not a supported field`;
  }
  if (rule.SourceIP && rule.Field !== "") {
    yield `A single hash policy cannot hash both a source address and a ${field}`;
  }
  if (rule.SourceIP && rule.FieldValue !== "") yield "A FieldValue cannot be specified when hashing SourceIP";
  if (rule.Field !== "" && rule.FieldValue === "") yield `Field ${field} was specified without a FieldValue`;
  if (rule.FieldValue !== "" && rule.Field === "") yield "FieldValue requires a Field to apply to";
  if (rule.CookieConfig === null) return;
  if (rule.Field !== "cookie") yield `cookie_config provided for ${field}`;
  if (rule.CookieConfig.Session && rule.CookieConfig.TTL !== 0) {
    yield "a session cookie cannot have an associated TTL";
  }
}

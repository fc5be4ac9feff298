/** Finds the load balancing and outlier detection settings that Envoy refuses. Source: Envoy's v3 API reference. */
import type { LoadBalancer } from "../../wire/structs/config/chain.ts";
import type { UpstreamConfig } from "../../wire/structs/config/defaults.ts";
import { passiveCheckProblems } from "../../wire/structs/config/rules/defaults-rules.ts";
import { first, type Problems } from "../../wire/structs/config/rules/problems.ts";
import { textProblem } from "./http.ts";

export type HashPolicy = NonNullable<LoadBalancer["HashPolicies"]>[number];
export type RingSizes = NonNullable<LoadBalancer["RingHashConfig"]>;

/** Also Envoy's default for the maximum. */
const ringSizeMax = 8_388_608;

export function* balancerProblems(balancer: LoadBalancer | null): Problems {
  if (balancer === null) return;
  if (balancer.LeastRequestConfig?.ChoiceCount === 1) yield "ChoiceCount must be at least 2";
  const ring = balancer.RingHashConfig && ringProblem(balancer.RingHashConfig);
  if (typeof ring === "string") yield ring;
  for (const [at, policy] of (balancer.HashPolicies ?? []).entries()) {
    const problem = hashPolicyProblem(policy);
    if (problem !== undefined) yield `HashPolicies[${at}] ${problem}`;
  }
}

/** A size of 0 is unset. */
export function ringProblem({ MinimumRingSize: min, MaximumRingSize: max }: RingSizes): string | undefined {
  if (min > ringSizeMax) return `MinimumRingSize must be at most ${ringSizeMax}`;
  if (max > ringSizeMax) return `MaximumRingSize must be at most ${ringSizeMax}`;
  return max !== 0 && min > max ? "MinimumRingSize must be at most MaximumRingSize" : undefined;
}

export function hashPolicyProblem({
  Field,
  FieldValue,
  SourceIP,
  CookieConfig,
}: HashPolicy): string | undefined {
  if (Field === "" && !SourceIP) return "needs a Field or SourceIP";
  if ((CookieConfig?.TTL ?? 0) < 0) return "has a negative TTL";
  return Field === "header" ? textProblem(FieldValue) : undefined;
}

type Checked = Pick<UpstreamConfig, "PassiveHealthCheck">;

export function* outlierProblems(settings: Checked | null | undefined): Problems {
  const check = settings?.PassiveHealthCheck ?? null;
  if (check === null) return;
  // Consul does not validate those of an ingress gateway.
  yield* first(passiveCheckProblems(check));
  if (check.BaseEjectionTime === 0) {
    yield "passive health check base_ejection_time must be above 0; omit it for the default of 30s";
  }
}

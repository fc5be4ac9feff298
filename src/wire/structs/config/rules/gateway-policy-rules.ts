/** Validates the settings that API gateways and their routes share. */
import type { UpstreamConfig } from "../defaults.ts";
import type { GatewayRateLimits } from "../gateway-policies.ts";
import type { IntentionJWTRequirement } from "../intentions.ts";
import { limitProblems } from "./defaults-rules.ts";
import { first, type Problems } from "./problems.ts";
import { rateProblems } from "./request-limit-rules.ts";

export function* jwtProblems(jwt: IntentionJWTRequirement | null | undefined, location: string): Problems {
  for (const [at, { Name, VerifyClaims }] of (jwt?.Providers ?? []).entries()) {
    const provider = `${location}.Providers[${at}]`;
    if (Name === "") yield `${provider}.Name is required`;
    for (const [index, { Path }] of (VerifyClaims ?? []).entries()) {
      if (Path === null || Path.length === 0 || Path.includes("")) {
        yield `${provider}.VerifyClaims[${index}].Path must have at least one element, and no empty one`;
      }
    }
  }
}

export function* gatewayRateProblems(limits: GatewayRateLimits | null, location: string): Problems {
  if (limits !== null) yield* rateProblems(limits.InstanceLevel, `${location}.InstanceLevel`);
}

const countMax = 2 ** 32 - 1;

export function* targetLimitProblems(limits: UpstreamConfig["Limits"], location: string): Problems {
  if (limits === null) return;
  yield* first(limitProblems(limits), `${location}: `);
  for (const name of ["MaxConnections", "MaxPendingRequests", "MaxConcurrentRequests"] as const) {
    if ((limits[name] ?? 0) > countMax) yield `${location}.${name} must be at most ${countMax}`;
  }
}

export const enterpriseText = (name: string): string =>
  `${name} is a Consul Enterprise feature that Proconsul does not support`;

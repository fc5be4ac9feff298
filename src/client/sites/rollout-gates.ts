/** The health of the services that gate a roll-out. */
import { serviceInstances } from "../catalog/health.ts";
import { ClientUseError } from "../http/errors.ts";
import type { HttpClient } from "../http/http-client.ts";
import { number, objectOf, text, type Read } from "../json/reader.ts";

/** Counts of instances, by their worst check. */
export const toServiceHealth = objectOf({
  Service: text,
  Passing: number,
  Warning: number,
  Critical: number,
});
export type ServiceHealth = Read<typeof toServiceHealth>;

/** Rejects with `ClientUseError` if ACLs hide instances, since a gate would then pass without seeing them. */
export async function readGates(
  { client, signal }: { readonly client: HttpClient; readonly signal: AbortSignal },
  services: readonly string[],
): Promise<readonly ServiceHealth[]> {
  const all: ServiceHealth[] = [];
  for (const Service of services) {
    const { value, isFiltered } = await serviceInstances(client, Service, { consistent: true, signal });
    if (isFiltered === true)
      throw new ClientUseError(`the token needs service:read and node:read for all instances of ${Service}`);
    const statuses = value.map(({ Checks }) => Checks.map(({ Status }) => Status));
    const Passing = statuses.filter((one) => one.every((status) => status === "passing")).length;
    const Critical = statuses.filter((one) => one.includes("critical")).length;
    all.push({ Service, Passing, Warning: value.length - Passing - Critical, Critical });
  }
  return all;
}

/**
 * Describes how a service got worse, if it did. Counting the healthy instances also notices those that deregister, and
 * ignores new ones that are still starting.
 */
export function describeRegression(before: ServiceHealth, now: ServiceHealth): string | undefined {
  const servingCount = ({ Passing, Warning }: ServiceHealth): number => Passing + Warning;
  if (now.Passing < before.Passing)
    return `passing instances of ${now.Service} fell from ${before.Passing} to ${now.Passing}`;
  if (servingCount(now) < servingCount(before))
    return `instances of ${now.Service} that are not critical fell from ${servingCount(before)} to ${servingCount(now)}`;
  return undefined;
}

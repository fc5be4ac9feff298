/** Folds the services of a large mesh into one box per group. */
import { compareStatuses } from "../health/health.ts";
import { healthOf, isDenied, largeMapServices, type Call, type Graph, type MapService } from "./graph.ts";

const groupSizeMin = 3;

/**
 * Groups services by the first word of their name, or by their peer or datacenter. If too many remain, they are grouped
 * by their initial.
 */
function groupsOf(services: readonly MapService[]): ReadonlyMap<string, readonly MapService[]> {
  const byWord = Map.groupBy(services, ({ name, peer, datacenter }) => {
    const remote = peer || datacenter;
    return remote === ""
      ? `${/^[^-_.]*[-_.]?/u.exec(name)?.[0].replace(/(?<=\D)\d+$/u, "")}*`
      : `* (${remote})`;
  });
  const isLarge = ([, members]: readonly [string, readonly MapService[]]): boolean =>
    members.length >= groupSizeMin;
  const rest = [...byWord].filter((group) => !isLarge(group)).flatMap(([, members]) => members);
  const byInitial = Map.groupBy(
    rest.length > largeMapServices ? rest : [],
    ({ name }) => `${name.slice(0, 1)}…`,
  );
  return new Map([...byWord, ...byInitial].filter(isLarge));
}

/** Replaces each closed group by one box with its worst member's health, and merges the calls between boxes. */
export function foldGroups({ services, calls }: Graph, open: ReadonlySet<string>): Graph {
  const folded = new Map(services);
  const groupOf = new Map<string, string>();
  for (const [id, members] of groupsOf([...services.values()])) {
    const [worst] = members.toSorted(compareHealth);
    if (open.has(id) || worst === undefined) continue;
    for (const member of members) {
      folded.delete(member.id);
      groupOf.set(member.id, id);
    }
    const rejectedRate = members.reduce((sum, member) => sum + member.rejectedRate, 0);
    folded.set(id, { ...worst, id, rejectedRate, members });
  }
  const merged = new Map<string, Call>();
  for (const call of calls) {
    const [from, to] = [groupOf.get(call.from) ?? call.from, groupOf.get(call.to) ?? call.to];
    const key = `${from}\u0000${to}`;
    const known = merged.get(key);
    const shown = known !== undefined && isDenied(known) ? known : call;
    if (from !== to) merged.set(key, { ...shown, from, to, rate: call.rate + (known?.rate ?? 0) });
  }
  return { services: folded, calls: [...merged.values()] };
}

function compareHealth(one: MapService, other: MapService): number {
  return (
    Number(other.row?.isDown === true) - Number(one.row?.isDown === true) ||
    compareStatuses(healthOf(one), healthOf(other))
  );
}

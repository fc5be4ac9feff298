/** Finds what the failing instances of a service have in common. */
import { isFailing } from "./health.ts";
import type { InstanceRow } from "./instances.ts";

export interface CommonTrait {
  readonly kind: "version" | "node" | "tag" | "meta";
  readonly value: string;
  /** Number of the other instances that have it too. */
  readonly otherCount: number;
}

function traitsOf({
  version,
  node,
  tags,
  instance,
}: InstanceRow): readonly (readonly [CommonTrait["kind"], string])[] {
  const metadata = Object.entries({ ...instance.Node.Meta, ...instance.Service.Meta });
  return [
    ...(version === "" ? [] : [["version", version] as const]),
    ["node", node],
    ...tags.filter((tag) => version === "" || !tag.endsWith(version)).map((tag) => ["tag", tag] as const),
    ...metadata
      .filter(([, value]) => value !== version && value !== "")
      .map(([name, value]) => ["meta", `${name}=${value}`] as const),
  ];
}

/**
 * Returns the traits that all failing instances and at most half of the others have, the most distinctive first. It
 * takes two failing instances and one other to tell.
 */
export function commonTraits(rows: readonly InstanceRow[]): readonly CommonTrait[] {
  const [first, ...failing] = rows.filter(({ health }) => isFailing(health)).map(traitsOf);
  const others = rows.filter(({ health }) => !isFailing(health)).map(traitsOf);
  if (first === undefined || failing.length === 0 || others.length === 0) return [];
  return first
    .flatMap(([kind, value]) => {
      const has = (traits: typeof first): boolean =>
        traits.some((one) => one[0] === kind && one[1] === value);
      return failing.every(has) ? { kind, value, otherCount: others.filter(has).length } : [];
    })
    .filter(({ otherCount }) => otherCount <= others.length / 2)
    .toSorted((one, other) => one.otherCount - other.otherCount);
}

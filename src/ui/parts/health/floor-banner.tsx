/** Explains why discovery returns failing instances of a service. */
import type { JSX } from "preact";
import type { HealthFloor } from "../../../client/catalog/health-history.ts";
import { floorOf } from "../../data/sources/health-history.ts";
import { messages } from "../../text/language.ts";
import { StatusBadge } from "../status-badge.tsx";
import { useText } from "../ui.ts";
import { useLive } from "../hooks/use-live.ts";

const text = messages({
  en: {
    title: (percent: number) => `Below the minimum healthy share of ${percent}%`,
    why: ({ Passing, Instances }: HealthFloor) => `${Passing}/${Instances} instances passing.`,
    returned: (names: string) => `DNS, ?passing and the mesh still return ${names}.`,
    more: (count: number) => ` and ${count} more`,
  },
  zh: {
    title: (percent: number) => `低于最低健康比例 ${percent}%`,
    why: ({ Passing, Instances }: HealthFloor) => `${Passing}/${Instances} 个实例正常。`,
    returned: (names: string) => `DNS、?passing 和服务网格仍会返回 ${names}。`,
    more: (count: number) => ` 及另外 ${count} 个实例`,
  },
});

const namesMax = 5;

/** Renders nothing unless the share keeps an instance; with `only`, that instance. */
export function FloorBanner({
  service,
  failingCount,
  only,
}: {
  readonly service: string;
  readonly failingCount: number;
  readonly only?: { readonly node: string; readonly id: string };
}): JSX.Element | null {
  const words = useText(text);
  const floor = useLive(floorOf(service, String(failingCount))).value.value?.[0];
  const returned = (floor?.Kept ?? []).filter(
    ({ Node, ServiceID }) => only === undefined || (Node === only.node && ServiceID === only.id),
  );
  if (floor === undefined || returned.length === 0) return null;

  const names = returned
    .slice(0, namesMax)
    .map(({ Node, ServiceID }) => `${Node}/${ServiceID}`)
    .join(", ");
  return (
    <p class="banner" role="status">
      <StatusBadge state="warning" label={words.title(floor.MinHealthyPercent)} /> · {words.why(floor)}{" "}
      {words.returned(returned.length > namesMax ? names + words.more(returned.length - namesMax) : names)}
    </p>
  );
}

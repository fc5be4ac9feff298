import type { Category } from "../../model/activity/events.ts";
import type { Hue } from "../../parts/charts/chart-tip.tsx";
import type { IconName } from "../../parts/icon.tsx";

/** Color and icon of each category. Red, amber and green are reserved for health. */
export const looks: Readonly<Record<Category, { readonly hue: Hue; readonly icon: IconName }>> = {
  critical: { hue: "red", icon: "close" },
  warning: { hue: "amber", icon: "alert" },
  passing: { hue: "green", icon: "check" },
  key: { hue: "blue", icon: "keys" },
  config: { hue: "violet", icon: "config" },
  service: { hue: "slate", icon: "services" },
  node: { hue: "teal", icon: "nodes" },
  leader: { hue: "pink", icon: "cluster" },
  acl: { hue: "brown", icon: "policies" },
};

/** Words for the services and calls of the map. */
import { isFailing } from "../../model/health/health.ts";
import { healthOf, type Call, type MapService } from "../../model/map/graph.ts";
import type { Query } from "../../parts/router.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { renderShare } from "../../text/counts.ts";
import { languageTags } from "../../text/language.ts";
import { text } from "./text.ts";

export interface Describer {
  /** Returns the health of a service and its rate of rejections. */
  readonly state: (service: MapService) => string;
  /** Returns the measured rates; "" if there are none. */
  readonly traffic: (call: Call) => string;
  /** Returns the URL of the map around a service, or of the whole map. */
  readonly focusHref: (id: string | undefined) => string;
  /** Returns the URL that focuses on a service or opens a group. */
  readonly boxHref: (service: MapService) => string;
}

export function useDescriber(): Describer {
  const words = useText(text);
  const { language, router } = useUi();
  const format = new Intl.NumberFormat(languageTags[language.value], { maximumSignificantDigits: 3 });

  const health = ({ row, id, name, members }: MapService): string => {
    if (members !== undefined) {
      return words.group(members.length, members.filter((one) => isFailing(healthOf(one))).length);
    }
    if (row === undefined || row.total === 0) return id === name ? words.absent : words.remote;
    if (row.isDown) return words.down;
    return row.worst !== row.health ? words.sidecar : renderShare(row, language.value);
  };
  const rated = (rate: number, say: (rate: string) => string): string[] =>
    rate === 0 ? [] : [say(format.format(rate))];

  const hrefWith = (changes: Query): string =>
    router.href({ page: "map" }, { ...Object.fromEntries(router.query.value), ...changes });
  const opened = router.query.value.get("open");

  return {
    boxHref: ({ id, members }) =>
      hrefWith(members === undefined ? { focus: id } : { open: opened === null ? id : `${opened},${id}` }),
    state: (service) => [health(service), ...rated(service.rejectedRate, words.rejects)].join(", "),
    traffic: ({ rate, forbiddenRate }) =>
      [...rated(rate, words.rate), ...rated(forbiddenRate, words.forbidden)].join(", "),
    focusHref: (focus) => hrefWith({ focus }),
  };
}

/** Follows purges for the drafts that this tab has stored, whichever page is open. */
import { useEffect } from "preact/hooks";
import { problemOf } from "../../../../client/http/problem.ts";
import { openWebClient } from "../../../../client/http/web-client.ts";
import { kvGetMany } from "../../../../client/kv/changes.ts";
import type { KvVersion } from "../../../../client/kv/history.ts";
import { pause } from "../../../../lib/async/pause.ts";
import type { AgentApi } from "../../../data/live.ts";
import { versionsOf, type History } from "../../../data/sources/key-history.ts";
import { webClock } from "../../../data/web-clock.ts";
import { listHeldValues, type HeldValue } from "../../../model/kv/held-values.ts";
import { isPurged } from "../../../model/kv/history.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import { abbreviate } from "../../../text/abbreviate.ts";
import { messages } from "../../../text/language.ts";

const text = messages({
  en: {
    purgedDrafts: (keys: string) =>
      `This tab has unsaved edits of ${keys}. The earlier value has left the history, but the edits may still contain it. Save or discard them.`,
  },
  zh: {
    purgedDrafts: (keys: string) =>
      `此标签页有 ${keys} 的未保存修改。其旧值已从历史记录中移除，但修改中可能仍包含它。请保存或放弃。`,
  },
});

/** A purge emits no change on the stream. */
const pollMs = 3_000;
const timeoutMs = 20_000;

/** Erases the purged values from the drafts, and names each such draft once. Mounted while there are drafts. */
export function PurgedDrafts(): null {
  const words = useText(text);
  const { access, drafts, notices } = useUi();
  const list = (): readonly HeldValue[] =>
    drafts.storedNames.peek().flatMap((name) => listHeldValues(drafts.storage, name));

  const follow = async (signal: AbortSignal): Promise<void> => {
    const named = new Set<string>();
    const checked = new Map<string, number>();
    while (!signal.aborted) {
      const held = list().filter(({ index }) => index !== undefined);
      for (const some of Map.groupBy(held, (one) => `${one.datacenter} ${one.namespace}`).values()) {
        const { datacenter, namespace } = some[0] ?? {};
        const token = access.token.peek();
        const agent = openWebClient({
          address: location.origin,
          token,
          datacenter,
          namespace: namespace || undefined,
        });
        const limited = AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]);
        await erasePurged(agent, some, { checked, signal: limited }).catch((error: unknown) => {
          // A failed read leaves the drafts to the next poll.
          if (!limited.aborted && problemOf(error) === undefined) throw error;
        });
      }

      const keys = list().flatMap((one) => (one.isPurged === true && !named.has(one.key) ? one.key : []));
      for (const key of keys) named.add(key);
      if (keys.length > 0 && !signal.aborted) {
        notices.fail(words.purgedDrafts(abbreviate(keys)));
        const { id = 0 } = notices.shown.peek().at(-1) ?? {};
        signal.addEventListener("abort", () => notices.dismiss(id));
      }
      await pause(webClock, pollMs, signal);
    }
  };

  useEffect(() => {
    const mounted = new AbortController();
    void follow(mounted.signal);
    return () => mounted.abort();
  }, []);
  return null;
}

const idOf = ({ datacenter, namespace, index, key }: HeldValue): string =>
  `${datacenter} ${namespace} ${index} ${key}`;

/** Costs one request, unless there is a new purge. `checked` has the last purge that each value has survived. */
async function erasePurged(
  agent: AgentApi,
  held: readonly HeldValue[],
  { checked, signal }: { readonly checked: Map<string, number>; readonly signal: AbortSignal },
): Promise<void> {
  const readHistory = (key: string): Promise<History<KvVersion> | undefined> =>
    versionsOf(key)
      .read(agent, { signal })
      .then(
        ({ value }) => value,
        (error: unknown) => {
          // The token may have lost one key, which must not stop the others.
          if (problemOf(error)?.kind !== "denied") throw error;
          return undefined;
        },
      );

  let purgeIndex: number | undefined;
  for (const { key } of held) purgeIndex ??= (await readHistory(key))?.purgeIndex;

  for (const one of held) {
    const { key, index = 0, erase } = one;
    if (purgeIndex === undefined || purgeIndex <= (checked.get(idOf(one)) ?? index)) continue;
    const history = await readHistory(key);
    if (history === undefined) continue;
    const current = (await kvGetMany(agent, [key], { signal })).get(key);
    if (isPurged(history, index, current)) erase(current);
    else checked.set(idOf(one), purgeIndex);
  }
}

/** Restores all keys of the latest deletion under a prefix. */
import type { JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import { mayBeFiltered } from "../../../../client/http/indexed-read.ts";
import { kvAllDeletedKeys, type KvDeletedKey } from "../../../../client/kv/history.ts";
import { exactKey } from "../../../../client/kv/kv.ts";
import { exemptionOf, latestDeletionIn } from "../../../../client/kv/restore-deleted.ts";
import type { AgentApi } from "../../../data/live.ts";
import { readClockOffset } from "../../../data/sources/key-clock.ts";
import { unlistedCount } from "../../../model/kv/history.ts";
import { ErrorMessage } from "../../../parts/error-message.tsx";
import { useText, useUi } from "../../../parts/ui.ts";
import { abbreviate } from "../../../text/abbreviate.ts";
import { renderMoment } from "../../../text/age.ts";
import { messages, plural } from "../../../text/language.ts";
import { deletionRestore, type RestoreProgress } from "../../../writers/deleted-keys.ts";
import { WriteDialog } from "../../../writes/write-dialog.tsx";
import { usePlan } from "../use-plan.ts";
import { text as historyText } from "./text.ts";

const text = messages({
  en: {
    title: "Restore the last deletion?",
    counting: "Counting…",
    extent: (count: number, total: number, moment: string) =>
      `Restores ${count} of the ${plural(total, "key", "keys")} deleted at ${moment}.`,
    nothing: "There is no deletion to restore. Keys that expired or that a session held do not count.",
    lost: (count: number) =>
      `The history has no value for ${plural(count, "key", "keys")}, which only a backup can restore.`,
    exempt: (count: number) =>
      `Leaves out ${plural(count, "key", "keys")} that expired or that a session held.`,
    hidden: "ACLs may hide further deleted keys from you.",
    restored: (count: number, total: number) => `Restored ${count} of ${plural(total, "key", "keys")}.`,
    why: "Everything that watches these keys receives the restored values at once.",
    changed: "The key exists again, or its history has changed",
  },
  zh: {
    title: "恢复最近一次删除？",
    counting: "正在统计…",
    extent: (count: number, total: number, moment: string) =>
      `${moment} 删除了 ${total} 个键，将恢复其中 ${count} 个。`,
    nothing: "没有可恢复的删除。已过期或曾被会话持有的键不计在内。",
    lost: (count: number) => `历史记录中没有 ${count} 个键的值，它们只能从备份恢复。`,
    exempt: (count: number) => `不包括 ${count} 个已过期或曾被会话持有的键。`,
    hidden: "ACL 可能对您隐藏了其他已删除的键。",
    restored: (count: number, total: number) => `已恢复 ${count} / ${total} 个键。`,
    why: "所有监视这些键的程序会立即收到恢复后的值。",
    changed: "键已重新存在，或其历史记录已变化",
  },
});

interface Deletion {
  /** The keys to restore. */
  readonly keys: readonly KvDeletedKey[];
  readonly atMs: number | undefined;
  readonly total: number;
  readonly exemptCount: number;
  readonly mayBeIncomplete: boolean;
  readonly isFiltered: boolean;
}

async function readDeletion(agent: AgentApi, prefix: string): Promise<Deletion> {
  const listing = await kvAllDeletedKeys(agent, exactKey(prefix), { all: true });
  const nowMs = (await readClockOffset(agent)) + Date.now();
  const listed = latestDeletionIn(listing.found, nowMs);
  const wanted = listed.filter((key) => exemptionOf(key, nowMs) === undefined);
  return {
    keys: wanted.filter(({ ValueOmitted }) => !ValueOmitted),
    atMs: listed[0]?.Time,
    total: listed.length + unlistedCount(listed),
    exemptCount: listed.length - wanted.length,
    mayBeIncomplete: listed.some(({ MayBeIncomplete }) => MayBeIncomplete),
    isFiltered: mayBeFiltered(agent, listing),
  };
}

export function RestoreDeletionDialog({ prefix }: { readonly prefix: string }): JSX.Element {
  const words = useText(text);
  const { restore } = useText(historyText);
  const { notices } = useUi();
  const { value: deletion, error } = usePlan(prefix, readDeletion);
  const [doneCount, setDoneCount] = useState(0);
  const progress = useMemo<RestoreProgress>(
    () => ({ values: new Map(), results: new Map(), onProgress: () => setDoneCount(progress.results.size) }),
    [],
  );

  const report = (): string =>
    words.restored([...progress.results.values()].filter(Boolean).length, deletion?.total ?? 0);
  const nameSkipped = (): void => {
    const skipped = [...progress.results].flatMap(([key, isRestored]) => (isRestored ? [] : key));
    if (skipped.length > 0) notices.fail(`${words.changed}: ${abbreviate(skipped)}`);
  };

  return (
    <WriteDialog
      writer={deletionRestore}
      targets={deletion && [deletion.keys]}
      input={progress}
      title={words.title}
      act={restore}
      isPossible={deletion !== undefined && deletion.keys.length > 0}
      success={report}
      onDone={nameSkipped}
    >
      <ErrorMessage text={error} />
      {deletion === undefined ? (
        error === "" && <p role="status">{words.counting}</p>
      ) : (
        <Extent {...deletion} />
      )}
      <p class="quiet">{words.why}</p>
      {doneCount > 0 ? <p class="quiet">{report()}</p> : null}
    </WriteDialog>
  );
}

function Extent({ keys, atMs, total, exemptCount, mayBeIncomplete, isFiltered }: Deletion): JSX.Element {
  const words = useText(text);
  const history = useText(historyText);
  const { nowMs, language } = useUi();
  const lostCount = total - exemptCount - keys.length;
  const moment = atMs && renderMoment(atMs, { nowMs: nowMs.value, language: language.value });

  return (
    <>
      <p>{moment ? words.extent(keys.length, total, moment) : words.nothing}</p>
      <p class="mono">{abbreviate(keys.map(({ Key }) => Key))}</p>
      {lostCount > 0 ? <p class="page-alert">{words.lost(lostCount)}</p> : null}
      {mayBeIncomplete ? <p class="page-alert">{history.mayBeIncomplete}</p> : null}
      {exemptCount > 0 ? <p>{words.exempt(exemptCount)}</p> : null}
      {isFiltered ? <p class="banner">{words.hidden}</p> : null}
    </>
  );
}

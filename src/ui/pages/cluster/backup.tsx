/** Time of the last verified backup, and the download of a snapshot. */
import type { JSX } from "preact";
import { millisecondNs, parseDuration } from "../../../lib/duration.ts";
import { lastBackup } from "../../data/sources/safeguards.ts";
import { Age } from "../../parts/age.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { renderMoment, renderSpan } from "../../text/age.ts";
import { Stat } from "./cards.tsx";
import { text } from "./text.ts";
import { lazy } from "../../parts/lazy.ts";

const DownloadDialog = lazy(async () => (await import("./download-dialog.tsx")).DownloadDialog);

export function BackupCard(): JSX.Element {
  const words = useText(text);
  const { dialogs, language, nowMs } = useUi();
  const live = useLive(lastBackup);
  const problem = live.freshness.value.problem?.kind;
  const backup = problem === "denied" ? undefined : live.value.value;

  const action = (
    <button type="button" onClick={() => dialogs.open(<DownloadDialog />)}>
      {words.download}
    </button>
  );
  const card = { title: words.backup, action };

  if (backup === undefined) {
    return (
      <Stat {...card} value="–" health="unknown">
        {problem === "denied"
          ? words.needsOperatorRead
          : problem === undefined
            ? words.loading
            : words.backupUnknown}
      </Stat>
    );
  }

  const { VerifiedAt: atMs, MaxAge } = backup;
  if (atMs === undefined) {
    return (
      <Stat {...card} value={words.none} health="warning">
        {words.neverBackedUp}
      </Stat>
    );
  }

  const maxAgeMs = (parseDuration(MaxAge) ?? 0) / millisecondNs;
  const isOverdue = nowMs.value - atMs > maxAgeMs;
  return (
    <Stat {...card} value={<Age at={atMs} />} health={isOverdue ? "critical" : "passing"}>
      {isOverdue
        ? words.overdue(renderSpan(maxAgeMs, language.value))
        : words.verified(renderMoment(atMs, { nowMs: nowMs.value, language: language.value }))}
    </Stat>
  );
}

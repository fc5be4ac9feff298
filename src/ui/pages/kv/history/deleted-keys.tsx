/** Recently deleted keys of a folder. */
import type { JSX } from "preact";
import type { KvDeletedKey } from "../../../../client/kv/history.ts";
import { deletedBelow } from "../../../data/sources/key-history.ts";
import { listsChanges, unlistedCount } from "../../../model/kv/history.ts";
import { lazy } from "../../../parts/lazy.ts";
import { Loaded } from "../../../parts/loaded.tsx";
import { usePageStyle } from "../../../parts/page-style.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import { useLive } from "../../../parts/hooks/use-live.ts";
import style from "../../../style/keys-table.css" with { type: "text" };
import { useReadOnlyReason, useReadOnlyReasons } from "../../../parts/hooks/use-read-only-reason.ts";
import { renderCount } from "../../../text/language.ts";
import { KeepOffer } from "./keep.tsx";
import { NoHistory, Operation, PurgeButton, WhenAndWho } from "./parts.tsx";
import { RestoreButton } from "./restore.tsx";
import { text } from "./text.ts";

const RestoreDeletionDialog = lazy(
  async () => (await import("./restore-deletion.tsx")).RestoreDeletionDialog,
);

export function DeletedKeys({ prefix }: { readonly prefix: string }): JSX.Element {
  usePageStyle(style);
  const words = useText(text);
  const { dialogs, router } = useUi();
  const after = router.query.value.get("after") ?? undefined;
  const disabledReason = useReadOnlyReason(prefix);

  return (
    <Loaded live={useLive(deletedBelow(prefix, after))}>
      {({ found, recording, next }) => (
        <>
          <KeepOffer prefix={prefix} recording={recording} />
          <Unlisted rows={found} />
          {next !== undefined || found.some(({ ValueOmitted }) => !ValueOmitted) ? (
            <div class="toolbar">
              <button
                type="button"
                disabled={disabledReason !== undefined}
                title={disabledReason}
                onClick={() => dialogs.open(<RestoreDeletionDialog prefix={prefix} />)}
              >
                {words.restoreDeletion}
              </button>
            </div>
          ) : null}
          {found.length === 0 ? (
            <NoHistory recording={recording} empty={words.noDeleted} />
          ) : (
            <DeletedTable prefix={prefix} rows={found} />
          )}
          <div class="toolbar pager">
            <span class="quiet">{found.length === 0 ? "" : words.deletedWhy}</span>
            {after === undefined ? null : (
              <button type="button" onClick={() => router.setQuery({ after: undefined })}>
                {words.firstPage}
              </button>
            )}
            {next === undefined ? null : (
              <button type="button" onClick={() => router.setQuery({ after: next })}>
                {words.nextPage}
              </button>
            )}
            {listsChanges(recording) ? (
              <PurgeButton
                target={{ key: prefix, recurse: true }}
                extent={words.purgeFolder}
                disabledReason={disabledReason}
              />
            ) : null}
          </div>
        </>
      )}
    </Loaded>
  );
}

/** Reports the keys that the listed deletions also removed, and that cannot be restored. */
function Unlisted({ rows }: { readonly rows: readonly KvDeletedKey[] }): JSX.Element {
  const words = useText(text);
  const { language } = useUi();
  const count = unlistedCount(rows);
  const mayLackMore = rows.some(({ MayBeIncomplete, ValueOmitted }) => MayBeIncomplete && !ValueOmitted);

  return (
    <>
      {count > 0 ? (
        <p class="page-alert">{words.unlisted(renderCount(count, language.value), count)}</p>
      ) : null}
      {mayLackMore ? <p class="page-alert">{words.mayBeIncomplete}</p> : null}
    </>
  );
}

function DeletedTable({
  prefix,
  rows,
}: {
  readonly prefix: string;
  readonly rows: readonly KvDeletedKey[];
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const newestFirst = rows.toSorted((one, other) => other.Version - one.Version);
  const reasons = useReadOnlyReasons(newestFirst.map(({ Key }) => Key));

  return (
    <table class="kv-table deleted-table" aria-label={words.deletedKeys}>
      <thead>
        <tr>
          {(["key", "change", "when", "who"] as const).map((column) => (
            <th key={column} scope="col">
              {words[column]}
            </th>
          ))}
          <th scope="col">
            <span class="sr-only">{words.actions}</span>
          </th>
        </tr>
      </thead>
      <tbody>
        {newestFirst.map((row, at) => (
          <tr key={row.Key}>
            <th scope="row">
              <a href={router.href({ page: "key", key: row.Key }, { view: "history" })}>
                {row.Key.slice(prefix.length) || row.Key}
              </a>
            </th>
            <td>
              <Operation name={row.Operation} />
            </td>
            <WhenAndWho change={row} />
            <td>
              {row.ValueOmitted ? (
                <span class="not-kept">{words.notKept}</span>
              ) : (
                <RestoreButton
                  target={{ key: row.Key, version: row.LastVersion }}
                  label={words.restoreKey(row.Key)}
                  disabledReason={reasons[at]}
                />
              )}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** The dead letters of one queue, which can be retried or deleted. */
import type { JSX } from "preact";
import { useRef } from "preact/hooks";
import type { DeadLetter } from "../../../client/queues/queues.ts";
import { sequencePrefix } from "../../../domain/sequence-keys.ts";
import { deadLettersOf } from "../../data/sources/queues.ts";
import { Age } from "../../parts/age.tsx";
import { DataTable, type Column } from "../../parts/data-table.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { Loaded } from "../../parts/loaded.tsx";
import { usePageStyle } from "../../parts/page-style.ts";
import { useText, useUi } from "../../parts/ui.ts";
import style from "../../style/locks.css" with { type: "text" };
import { useReadOnlyReason } from "../../parts/hooks/use-read-only-reason.ts";
import { withLabels } from "../../parts/listing.tsx";
import { deadLetterRetry } from "../../writers/dead-letters.ts";
import { useWrite, type Perform } from "../../writes/use-write.ts";
import { WriteButton } from "../../writes/write-button.tsx";
import { DeadLetterDialog } from "./dead-letter-dialog.tsx";
import { text } from "./dead-letters-text.ts";

const verbs = ["retry", "delete"] as const;

export function DeadLetters({ prefix }: { readonly prefix: string }): JSX.Element {
  usePageStyle(style);
  const words = useText(text);
  const { dialogs, router } = useUi();
  const after = router.query.value.get("after") ?? undefined;
  const page = useLive(deadLettersOf(prefix, after));
  const { total = 0, next } = page.value.value ?? {};

  const heading = useRef<HTMLHeadingElement>(null);
  // A success removes the button, to which a closing dialog first returns the focus.
  const moveFocus = (): void => void setTimeout(() => heading.current?.focus({ preventScroll: true }));
  const disabledReason = useReadOnlyReason(prefix, "write-prefix");
  const columns = useColumns(prefix, moveFocus);
  const href = (query = {}): string => router.href({ page: "sessionsTab", tab: "queues" }, query);

  return (
    <div class="listing dead-letters">
      <div class="toolbar">
        <h2 ref={heading} tabIndex={-1}>
          {words.title(prefix)}
        </h2>
        <a href={href()}>{words.back}</a>
        <span class="gap" />
        {verbs.map((verb) => (
          <button
            key={verb}
            type="button"
            disabled={total === 0 || disabledReason !== undefined}
            onClick={() =>
              dialogs.open(<DeadLetterDialog verb={verb} target={{ prefix }} onDone={moveFocus} />)
            }
          >
            {words.all(words[verb])}
          </button>
        ))}
      </div>
      {disabledReason === undefined ? null : <p class="filtered">{disabledReason}</p>}
      <Loaded live={page}>
        {({ letters: rows }) => (
          <DataTable
            label={words.title(prefix)}
            rows={rows}
            columns={withLabels(columns)}
            idOf={({ Key }) => Key}
            hrefOf={({ Key: key }) => router.href({ page: "key", key })}
            empty={<p>{after === undefined ? words.none : words.noMore}</p>}
          />
        )}
      </Loaded>
      <div class="toolbar">
        {after === undefined ? null : <a href={href({ dead: prefix })}>{words.first}</a>}
        {next === undefined ? null : <a href={href({ dead: prefix, after: next })}>{words.next}</a>}
      </div>
    </div>
  );
}

/** Asks before a deletion, but not before a retry. */
function RowButton({
  verb,
  item,
  disabledReason,
  onDone,
}: {
  readonly verb: (typeof verbs)[number];
  readonly item: string;
  readonly disabledReason: string | undefined;
  readonly onDone: () => void;
}): JSX.Element {
  const words = useText(text);
  const { dialogs, notices } = useUi();
  const { run } = useWrite({ errors: "toast" });

  const retry = async (perform: Perform): Promise<void> => {
    await perform(deadLetterRetry, item, undefined);
    notices.notify(words.retryDone(1));
    onDone();
  };
  const confirm = (): void =>
    dialogs.open(<DeadLetterDialog verb={verb} target={{ key: item }} onDone={onDone} />);

  return (
    <WriteButton
      class="quiet-button"
      aria-label={`${words[verb]} ${item}`}
      disabled={disabledReason !== undefined}
      title={disabledReason}
      onClick={verb === "retry" ? () => void run(retry) : confirm}
    >
      {words[verb]}
    </WriteButton>
  );
}

function useColumns(prefix: string, onDone: () => void): readonly Column<DeadLetter>[] {
  const words = useText(text);
  const disabledReason = useReadOnlyReason(sequencePrefix(prefix));

  const buttons = ({ Key: key }: DeadLetter): JSX.Element => (
    <span>
      {verbs.map((verb) => (
        <RowButton key={verb} verb={verb} item={key} disabledReason={disabledReason} onDone={onDone} />
      ))}
    </span>
  );

  return [
    {
      name: "item",
      title: words.item,
      width: "minmax(120px, 2fr)",
      cell: ({ Key }) => Key.slice(prefix.length),
    },
    { name: "reason", title: words.reason, width: "minmax(100px, 4fr)", cell: ({ Reason }) => Reason },
    { name: "attempts", title: words.attempts, width: "72px", cell: ({ Attempts }) => Attempts },
    { name: "stalls", title: words.stalls, width: "72px", cell: ({ Stalls }) => Stalls },
    { name: "time", title: words.time, width: "minmax(72px, 1fr)", cell: ({ Time }) => <Age at={Time} /> },
    { name: "actions", title: words.actions, width: "124px", cell: buttons },
  ];
}

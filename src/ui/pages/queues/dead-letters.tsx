/** The dead letters of one queue, which can be retried or deleted. */
import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import {
  discardDeadLetters,
  retryDeadLetters,
  type DeadLetter,
  type DeadLetterTarget,
} from "../../../client/queues/queues.ts";
import { sequencePrefix } from "../../../domain/sequence-keys.ts";
import { deadLettersOf } from "../../data/sources/queues.ts";
import { Age } from "../../parts/age.tsx";
import { ConfirmDialog } from "../../parts/confirm.tsx";
import { DataTable, type Column } from "../../parts/data-table.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { Loaded, useProblemText } from "../../parts/loaded.tsx";
import { usePageStyle } from "../../parts/page-style.ts";
import { useText, useUi } from "../../parts/ui.ts";
import style from "../../style/locks.css" with { type: "text" };
import { messages } from "../../text/language.ts";
import { useReadOnlyReason } from "../../parts/hooks/use-read-only-reason.ts";
import { withLabels } from "../../parts/listing.tsx";

const letters = (count: number): string => `${count} dead ${count === 1 ? "letter" : "letters"}`;

const text = messages({
  en: {
    title: (prefix: string) => `Dead letters of ${prefix}`,
    back: "All queues",
    none: "This queue has no dead letters that you can see.",
    noMore: "No more dead letters follow.",
    first: "First page",
    next: "Next page",
    item: "Item",
    reason: "Reason",
    attempts: "Attempts",
    stalls: "Stalls",
    time: "Failed",
    actions: "Actions",
    retry: "Retry",
    delete: "Delete",
    all: (verb: string) => `${verb} all…`,
    question: (verb: string, count: number) => `${verb} ${letters(count)}?`,
    retryEffect: "Each item returns to its place in the queue, and has all its attempts again.",
    deleteEffect: "No worker will get the deleted items.",
    retryDone: (count: number) => `Retried ${letters(count)}.`,
    deleteDone: (count: number) => `Deleted ${letters(count)}.`,
  },
  zh: {
    title: (prefix: string) => `${prefix} 的死信`,
    back: "全部队列",
    none: "此队列没有您可见的死信。",
    noMore: "后面没有更多死信。",
    first: "第一页",
    next: "下一页",
    item: "任务",
    reason: "原因",
    attempts: "尝试次数",
    stalls: "中断次数",
    time: "失败时间",
    actions: "操作",
    retry: "重试",
    delete: "删除",
    all: (verb: string) => `全部${verb}…`,
    question: (verb: string, count: number) => `${verb} ${count} 条死信？`,
    retryEffect: "每个任务都会回到队列中的原位置，尝试次数重新计算。",
    deleteEffect: "删除的任务不会再交给任何 Worker。",
    retryDone: (count: number) => `已重试 ${count} 条死信。`,
    deleteDone: (count: number) => `已删除 ${count} 条死信。`,
  },
});

const verbs = ["retry", "delete"] as const;

interface Action {
  readonly verb: (typeof verbs)[number];
  readonly target: DeadLetterTarget;
  /** Number of dead letters when the action was chosen. */
  readonly count: number;
}

export function DeadLetters({ prefix }: { readonly prefix: string }): JSX.Element {
  usePageStyle(style);
  const words = useText(text);
  const { router } = useUi();
  const after = router.query.value.get("after") ?? undefined;
  const page = useLive(deadLettersOf(prefix, after));
  const { total = 0, next } = page.value.value ?? {};

  const heading = useRef<HTMLHeadingElement>(null);
  const { start, dialog } = useActions(() => heading.current?.focus({ preventScroll: true }));
  const disabledReason = useReadOnlyReason(prefix, "write-prefix");
  const columns = useColumns(prefix, start);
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
            onClick={() => start({ verb, target: { prefix }, count: total })}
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
      {dialog}
    </div>
  );
}

/** Asks before each action but the retry of one item. `moveFocus` follows a success, which removes the button. */
function useActions(moveFocus: () => void): {
  readonly start: (action: Action) => void;
  readonly dialog: JSX.Element | null;
} {
  const words = useText(text);
  const { live, notices } = useUi();
  const problemText = useProblemText();
  const [pending, setPending] = useState<Action>();

  const run = async ({ verb, target }: Action): Promise<void> => {
    const count = await (verb === "retry" ? retryDeadLetters : discardDeadLetters)(live.agent, target);
    notices.notify(words[`${verb}Done`](count));
    // A closing dialog first returns the focus to the button.
    setTimeout(moveFocus);
  };
  const start = (action: Action): void => {
    if (action.verb === "delete" || "prefix" in action.target) return setPending(action);
    run(action).catch((error: unknown) => notices.fail(problemText(error)));
  };

  if (pending === undefined) return { start, dialog: null };
  const { verb, target, count } = pending;
  const dialog = (
    <ConfirmDialog
      title={words.question(words[verb], count)}
      act={words[verb]}
      isDangerous={verb === "delete"}
      onAct={() => run(pending)}
      onClose={() => setPending(undefined)}
    >
      <p>
        <code>{"prefix" in target ? target.prefix : target.key}</code>
      </p>
      <p>{words[`${verb}Effect`]}</p>
    </ConfirmDialog>
  );
  return { start, dialog };
}

function useColumns(prefix: string, start: (action: Action) => void): readonly Column<DeadLetter>[] {
  const words = useText(text);
  const disabledReason = useReadOnlyReason(sequencePrefix(prefix));

  const buttons = ({ Key: key }: DeadLetter): JSX.Element => (
    <span>
      {verbs.map((verb) => (
        <button
          key={verb}
          type="button"
          class="quiet-button"
          aria-label={`${words[verb]} ${key}`}
          disabled={disabledReason !== undefined}
          title={disabledReason}
          onClick={() => start({ verb, target: { key }, count: 1 })}
        >
          {words[verb]}
        </button>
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

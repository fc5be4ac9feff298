/** Key pane: shows the value or its history, and switches to the editor on request. */
import { signal } from "@preact/signals";
import type { ComponentChildren, JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import type { KvPair } from "../../../../client/kv/kv.ts";
import { parentOfSequenceKey } from "../../../../domain/sequence-keys.ts";
import { clockOffset } from "../../../data/sources/key-clock.ts";
import { oneKey, holderOf, type KeyState } from "../../../data/sources/keys.ts";
import { readCommands } from "../../../model/kv/commands.ts";
import { isFolder, labelOf } from "../../../model/kv/paths.ts";
import { openDrafts } from "../../../model/kv/stored-draft.ts";
import { formOf, syntaxOf } from "../../../model/kv/value.ts";
import { Changing } from "../../../parts/changing.tsx";
import { CopyCommands } from "../../../parts/copy.tsx";
import { Fact, HeadFacts } from "../../../parts/head-facts.tsx";
import { Icon } from "../../../parts/icon.tsx";
import { lazy } from "../../../parts/lazy.ts";
import { Loaded } from "../../../parts/loaded.tsx";
import { MissingPermission } from "../../../parts/missing-rule.tsx";
import { PageTitle } from "../../../parts/page-title.tsx";
import { Tabs } from "../../../parts/tabs.tsx";
import { useText, useUi } from "../../../parts/ui.ts";
import { useLastKnown } from "../../../parts/hooks/use-last-known.ts";
import { useLive } from "../../../parts/hooks/use-live.ts";
import { useTarget } from "../../../parts/hooks/use-target.ts";
import { renderAgo, renderSpan } from "../../../text/age.ts";
import { renderSize } from "../../../text/size.ts";
import { ActionButtons, usePathActions, type PathActions } from "../bulk/path-actions.tsx";
import { useReadOnlyReason } from "../../../parts/hooks/use-read-only-reason.ts";
import { usePageStyle } from "../../../parts/page-style.ts";
import style from "../../../style/key-panes.css" with { type: "text" };
import { text } from "./text.ts";
import { ValueView } from "./value-view.tsx";
import { LastChange } from "../last-change.tsx";

export function KeyPane({ name }: { readonly name: string }): JSX.Element {
  usePageStyle(style);
  const target = useTarget();
  const words = useText(text);
  const { router } = useUi();
  const live = useLive(oneKey(name));
  const { value: query } = router.query;
  const isWriting = query.get("do") === "write";
  const showsHistory = query.get("view") === "history";
  const pair = live.value.value?.pair;
  const disabledReason = useReadOnlyReason(name);
  const actions = usePathActions();
  // A hidden tab drops the entry, which closes the editor unless it has edits.
  const [isEdited, setEdited] = useState(false);
  const { value: last } = useLastKnown(name, live.value.value);
  const shown = isWriting && isEdited ? { ...live, value: signal(last) } : live;

  const write = (isWanted: boolean): void =>
    router.setQuery({ do: isWanted ? "write" : undefined, view: undefined });
  const tabHref = (view: string | undefined): string =>
    router.href(
      { page: "key", key: name },
      { q: query.get("q") ?? "", values: query.get("values") ?? "", view },
    );

  return (
    <>
      <PageTitle title={labelOf(name)}>
        <span class="gap" />
        <CopyCommands commands={readCommands(target, name)} />
      </PageTitle>
      {isWriting || pair === undefined ? null : (
        <>
          <KeyActions
            pair={pair}
            actions={actions}
            disabledReason={disabledReason}
            onWrite={() => write(true)}
          />
          <ReadOnlyNotice disabledReason={disabledReason} name={name} />
        </>
      )}
      {isWriting ? null : (
        <Tabs
          label={words.views}
          tabs={[
            { title: words.value, href: tabHref(undefined), isOpen: !showsHistory },
            { title: words.history, href: tabHref("history"), isOpen: showsHistory },
          ]}
        />
      )}
      <Loaded live={shown}>
        {(state) => {
          if (isWriting) {
            return (
              <EditPane name={name} pair={state.pair} onEdited={setEdited} onClose={() => write(false)} />
            );
          }
          if (showsHistory) {
            return <KeyHistory name={name} disabledReason={disabledReason} />;
          }
          return <Known state={state} name={name} onWrite={() => write(true)} />;
        }}
      </Loaded>
    </>
  );
}

function KeyActions({
  pair,
  actions,
  disabledReason,
  onWrite,
}: {
  readonly pair: KvPair;
  readonly actions: PathActions;
  readonly disabledReason: string | undefined;
  readonly onWrite: () => void;
}): JSX.Element {
  const words = useText(text);
  const { dialogs } = useUi();

  return (
    <div class="toolbar">
      <button
        type="button"
        class="main"
        data-keys="e"
        disabled={disabledReason !== undefined}
        title={disabledReason}
        onClick={onWrite}
      >
        <Icon name="edit" />
        {words.edit}
      </button>
      {/* The actions would treat a key that ends in a slash as its whole folder. */}
      {isFolder(pair.Key) ? null : (
        <ActionButtons
          acts={["rename", "duplicate", "copy"]}
          paths={[pair.Key]}
          actions={actions}
          disabledReason={disabledReason}
        />
      )}
      <button
        type="button"
        class="danger"
        disabled={disabledReason !== undefined}
        title={disabledReason}
        onClick={() => dialogs.open(<DeleteKeyDialog pair={pair} />)}
      >
        {words.delete}…
      </button>
    </div>
  );
}

/** Explains why the key is read-only, since a disabled button's tooltip needs a mouse. */
function ReadOnlyNotice({
  disabledReason,
  name,
}: {
  readonly disabledReason: string | undefined;
  readonly name: string;
}): JSX.Element | null {
  const { live } = useUi();
  if (disabledReason === undefined) return null;
  // Without a leader, writes fail regardless of permissions.
  if (live.connection.value.isStale) return <p class="banner">{disabledReason}</p>;
  return (
    <details class="banner">
      <summary>{disabledReason}</summary>
      <MissingPermission right="key:write" name={name} />
    </details>
  );
}

const DeadLetterNotice = lazy(async () => (await import("./dead-letter.tsx")).DeadLetterNotice);
const DeleteKeyDialog = lazy(async () => (await import("./delete-key.tsx")).DeleteKeyDialog);
const EditPane = lazy(async () => (await import("../edit/edit-pane.tsx")).EditPane);
const KeyHistory = lazy(async () => (await import("../history/key-history.tsx")).KeyHistory);
const KeyLock = lazy(async () => (await import("../../locks/locks.tsx")).KeyLock);
const MissingKey = lazy(async () => (await import("./missing-key.tsx")).MissingKey);
const DeletedKey = lazy(async () => (await import("./missing-key.tsx")).DeletedKey);

/** Shows the key. If it is deleted meanwhile, its last value stays visible while a rule keeps it. */
function Known({
  state,
  name,
  onWrite,
}: {
  readonly state: KeyState;
  readonly name: string;
  readonly onWrite: () => void;
}): JSX.Element {
  const { value: pair, goneAtMs } = useLastKnown(name, state.pair);
  const value = pair && (
    <>
      <ValueView value={pair.Value} name={pair.Key}>
        <Summary pair={pair} />
      </ValueView>
      <HeadFacts>
        {(["Flags", "ModifyIndex", "CreateIndex", "LockIndex"] as const).map((title) => (
          <Fact key={title} title={title}>
            <Changing value={String(pair[title])} />
          </Fact>
        ))}
      </HeadFacts>
    </>
  );

  return (
    <>
      <DraftNotice name={name} onWrite={onWrite} />
      <KeyLock name={name} />
      {parentOfSequenceKey(name) === undefined ? null : <DeadLetterNotice name={name} />}
      {pair === undefined ? <MissingKey name={name} /> : null}
      {pair === undefined || goneAtMs === undefined ? (
        value
      ) : (
        <DeletedKey pair={pair} atMs={goneAtMs}>
          {value}
        </DeletedKey>
      )}
    </>
  );
}

/** Banner for an unsaved draft. */
function DraftNotice({
  name,
  onWrite,
}: {
  readonly name: string;
  readonly onWrite: () => void;
}): JSX.Element | null {
  const words = useText(text);
  const { router, drafts, nowMs, language } = useUi();
  const { scope } = router;
  const draft = useMemo(() => openDrafts(drafts.storage, scope).get(name), [scope, name]);
  if (draft === undefined) return null;
  return (
    <p class="banner">
      {words.hasDraft(renderAgo(nowMs.value - draft.atMs, language.value))}{" "}
      <button type="button" onClick={onWrite}>
        {words.resume}
      </button>
    </p>
  );
}

/** Shows size, format, expiration and lock on one line. */
function Summary({ pair }: { readonly pair: KvPair }): JSX.Element {
  const words = useText(text);
  const { language } = useUi();
  const form = formOf(pair.Value);
  const remarks: ComponentChildren[] = [];
  if (form.kind === "bytes") remarks.push(words.bytes);
  else {
    remarks.push(words[`syntax_${syntaxOf(form.text, pair.Key)}`]);
    if (form.encoding !== "utf-8") remarks.push("UTF-16");
    else if (form.hasMark) remarks.push(words.hasMark);
    if (form.breaks !== "\n") remarks.push(form.breaks === "\r\n" ? "CRLF" : words.mixedBreaks);
  }
  return (
    <p class="key-summary">
      {renderSize(pair.Value.length, language.value)}
      {remarks.map((remark, index) => (
        <span key={index}> · {remark}</span>
      ))}
      <LastChange pair={pair} />
      {pair.ExpiresAt === undefined ? null : <Countdown atMs={pair.ExpiresAt} />}
      {pair.Session === "" ? null : <LockHolder session={pair.Session} />}
    </p>
  );
}

/** Shows the remaining TTL. */
function Countdown({ atMs }: { readonly atMs: number }): JSX.Element {
  const words = useText(text);
  const { nowMs, language } = useUi();
  const offsetMs = useLive(clockOffset).value.value ?? 0;
  return (
    <span title={new Date(atMs).toLocaleString()}>
      {" · "}
      {words.expiresIn(renderSpan(atMs - offsetMs - nowMs.value, language.value))}
    </span>
  );
}

/** Shows the session that holds the lock: its name, or its ID while the name is loading or not readable. */
function LockHolder({ session }: { readonly session: string }): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const holder = useLive(holderOf(session)).value.value?.[0];
  return (
    <span class="lock-holder">
      {" · "}
      {words.lockedBy}{" "}
      <a href={router.href({ page: "sessions" }, { q: session })} title={session}>
        {holder === undefined || holder.Name === "" ? session : holder.Name}
      </a>
      {holder === undefined ? null : (
        <>
          {words.on} <a href={router.href({ page: "node", node: holder.Node })}>{holder.Node}</a>
        </>
      )}
    </span>
  );
}

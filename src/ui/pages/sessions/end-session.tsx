import type { JSX } from "preact";
import type { Session } from "../../../client/sessions/session-list.ts";
import { usePlan } from "../../parts/hooks/use-plan.ts";
import { useText } from "../../parts/ui.ts";
import { abbreviate } from "../../text/abbreviate.ts";
import { messages, plural } from "../../text/language.ts";
import { sessionEnd } from "../../writers/sessions.ts";
import { WriteDialog } from "../../writes/write-dialog.tsx";
import { readSessionLocks, type SessionLocks } from "./session-locks.ts";
import { useMayBeFiltered } from "../../parts/hooks/use-may-be-filtered.ts";

const text = messages({
  en: {
    title: "Destroy this session?",
    act: "Destroy",
    loading: "Looking for its locks…",
    release: (count: number) =>
      `${plural(count, "key", "keys")} will be released, and can be locked again after the lock delay:`,
    delete: (count: number) => `${plural(count, "locked key", "locked keys")} will be deleted:`,
    shared: (count: number) =>
      `It gives up its share of ${plural(count, "lock", "locks")} that others hold too:`,
    awaited: (count: number) => `It stops waiting for ${plural(count, "lock", "locks")}:`,
    mustStop: "The current holder must detect this and stop.",
    none: "The session holds no locks.",
    hiddenRelease: "The session may hold locks that you cannot see here. They will be released.",
    hiddenDelete: "The session may hold locks that you cannot see here. Their keys will be deleted.",
    queries: "Any prepared query that is bound to the session is deleted.",
    ended: "Session destroyed.",
  },
  zh: {
    title: "销毁此会话？",
    act: "销毁",
    loading: "正在查找它的锁…",
    release: (count: number) => `${count} 个键将被释放，锁延迟过后其他人可以加锁：`,
    delete: (count: number) => `${count} 个被锁定的键将随之删除：`,
    shared: (count: number) => `它将退出 ${count} 个与其他会话共同持有的锁：`,
    awaited: (count: number) => `它将不再等待 ${count} 个锁：`,
    mustStop: "原持有者需要自行发现并停止。",
    none: "此会话没有持有锁。",
    hiddenRelease: "此会话可能持有您在此看不到的锁。这些锁将被释放。",
    hiddenDelete: "此会话可能持有您在此看不到的锁。这些键将被删除。",
    queries: "绑定到此会话的预定义查询（如有）将被删除。",
    ended: "会话已销毁。",
  },
});

export function EndSession({ session }: { readonly session: Session }): JSX.Element {
  const words = useText(text);
  const locks = usePlan((agent, signal) => readSessionLocks(agent, session.ID, signal));

  return (
    <WriteDialog
      writer={sessionEnd}
      targets={[session]}
      input={undefined}
      title={words.title}
      act={words.act}
      isDangerous
      isPossible={locks !== undefined}
      success={() => words.ended}
    >
      <p>
        <code>{session.Name || session.ID}</code>
      </p>
      {locks === undefined ? (
        <p role="status">{words.loading}</p>
      ) : (
        <Extent locks={locks} deletes={session.Behavior === "delete"} />
      )}
      <p class="quiet">{words.queries}</p>
    </WriteDialog>
  );
}

function Extent({
  locks,
  deletes,
}: {
  readonly locks: SessionLocks;
  readonly deletes: boolean;
}): JSX.Element {
  const words = useText(text);
  const { alone, shared, awaited } = locks;
  const isComplete = !useMayBeFiltered(!locks.isComplete);
  const holdsSome = alone.length + shared.length > 0;

  const list = (title: (count: number) => string, keys: readonly string[]): JSX.Element | null =>
    keys.length === 0 ? null : (
      <p>
        {title(keys.length)} <code>{abbreviate(keys)}</code>
      </p>
    );

  return (
    <>
      {list(deletes ? words.delete : words.release, alone)}
      {list(words.shared, shared)}
      {holdsSome ? <p>{words.mustStop}</p> : null}
      {isComplete && !holdsSome ? <p>{words.none}</p> : null}
      {list(words.awaited, awaited)}
      {isComplete ? null : <p class="banner">{deletes ? words.hiddenDelete : words.hiddenRelease}</p>}
    </>
  );
}

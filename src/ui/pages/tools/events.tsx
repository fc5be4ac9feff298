/** User events received by the agent, newest first, and a form to fire one. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { eventFire, type ReceivedEvent } from "../../../client/agent/event.ts";
import { events } from "../../data/sources/events.ts";
import { renderBytes } from "../../model/bytes-text.ts";
import type { SearchFields } from "../../model/search-words.ts";
import { ConfirmDialog } from "../../parts/confirm.tsx";
import { DataTable, type Column } from "../../parts/data-table.tsx";
import { EmptyHint } from "../../parts/empty-hint.tsx";
import { Loaded } from "../../parts/loaded.tsx";
import { PageTitle } from "../../parts/page-title.tsx";
import { NothingFound, SearchField, useSearch } from "../../parts/search-field.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { messages } from "../../text/language.ts";

const text = messages({
  en: {
    events: "Events",
    hint: "name, payload",
    none: "This agent has received no events. Fire one here or with the CLI:",
    name: "Name",
    payload: "Payload",
    target: "Filter",
    everybody: "all agents",
    fire: "Fire event…",
    fireTitle: "Fire event",
    fireAct: "Fire",
    fireWhy:
      "The event is sent to all agents in the datacenter. Agents that watch its name run their handlers.",
    node: "Node filter (regex)",
    service: "Service filter (regex)",
    fired: (name: string) => `Fired event ${name}.`,
  },
  zh: {
    events: "事件",
    hint: "名称、内容",
    none: "此 Agent 尚未收到事件。可以在这里发送，或使用命令行：",
    name: "名称",
    payload: "内容",
    target: "过滤条件",
    everybody: "所有 Agent",
    fire: "发送事件…",
    fireTitle: "发送事件",
    fireAct: "发送",
    fireWhy: "事件会发给数据中心的所有 Agent。监听该名称的 Agent 会运行其处理程序。",
    node: "节点过滤（正则）",
    service: "服务过滤（正则）",
    fired: (name: string) => `已发送事件 ${name}。`,
  },
});

const fields: SearchFields<ReceivedEvent> = {
  name: ({ Name }) => [Name],
  payload: ({ Payload }) => [renderBytes(Payload)],
};

export function Page(): JSX.Element {
  const words = useText(text);
  const live = useLive(events);
  const search = useSearch(fields);
  const columns = useColumns();
  const [isFiring, setFiring] = useState(false);

  return (
    <>
      <PageTitle title={words.events}>
        <span class="gap" />
        <button type="button" data-keys="n" onClick={() => setFiring(true)}>
          {words.fire}
        </button>
      </PageTitle>
      <div class="toolbar">
        <SearchField search={search} hint={words.hint} />
      </div>
      <Loaded live={live}>
        {(rows) => (
          <DataTable
            label={words.events}
            rows={rows.toReversed().filter(search.fits)}
            columns={columns}
            idOf={({ ID }) => ID}
            empty={
              search.typed === "" ? (
                <EmptyHint text={words.none} command="proconsul event -name deploy v2" />
              ) : (
                <NothingFound typed={search.typed} />
              )
            }
          />
        )}
      </Loaded>
      {isFiring ? <FireDialog onClose={() => setFiring(false)} /> : null}
    </>
  );
}

function useColumns(): readonly Column<ReceivedEvent>[] {
  const words = useText(text);
  return [
    { name: "name", title: words.name, width: "minmax(120px, 2fr)", cell: ({ Name }) => <b>{Name}</b> },
    {
      name: "payload",
      title: words.payload,
      width: "minmax(160px, 4fr)",
      cell: ({ Payload }) => <code>{renderBytes(Payload)}</code>,
    },
    {
      name: "target",
      title: words.target,
      width: "minmax(120px, 2fr)",
      cell: ({ NodeFilter, ServiceFilter, TagFilter }) =>
        [NodeFilter, ServiceFilter, TagFilter].filter((one) => one !== "").join(" · ") || words.everybody,
    },
  ];
}

function FireDialog({ onClose }: { readonly onClose: () => void }): JSX.Element {
  const words = useText(text);
  const { live, notices } = useUi();
  const [event, setEvent] = useState({ name: "", payload: "", nodeFilter: "", serviceFilter: "" });

  const field = (name: keyof typeof event, label: string): JSX.Element => (
    <label class="field">
      {label}
      <input
        value={event[name]}
        autocomplete="off"
        onInput={({ currentTarget }) => setEvent({ ...event, [name]: currentTarget.value })}
      />
    </label>
  );

  return (
    <ConfirmDialog
      title={words.fireTitle}
      act={words.fireAct}
      onClose={onClose}
      onAct={async () => {
        const payload = event.payload === "" ? undefined : new TextEncoder().encode(event.payload);
        await eventFire(live.agent, { ...event, payload, tagFilter: "" });
        notices.notify(words.fired(event.name));
      }}
    >
      <p>{words.fireWhy}</p>
      {field("name", words.name)}
      {field("payload", words.payload)}
      {field("nodeFilter", words.node)}
      {field("serviceFilter", words.service)}
    </ConfirmDialog>
  );
}

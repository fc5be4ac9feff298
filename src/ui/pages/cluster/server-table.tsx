/** Table of the servers. */
import type { JSX } from "preact";
import type { ServerRow } from "../../model/cluster/servers.ts";
import { DataTable, type Column } from "../../parts/data-table.tsx";
import { StatusBadge } from "../../parts/status-badge.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import { messages, plural, type Language } from "../../text/language.ts";

const text = messages({
  en: {
    servers: "Servers",
    name: "Server",
    state: "Status",
    role: "Role",
    leader: "leader",
    voter: "voter",
    learner: "non-voter",
    replica: "read replica",
    removed: "removed",
    unknown: "unknown",
    zone: "Zone",
    address: "Address",
    version: "Version",
    lag: "Lag",
    upToDate: "up to date",
    behind: (count: number) => plural(count, "entry behind", "entries behind"),
    contact: "Time since the last contact with the leader",
    restart: "May I restart it?",
    safe: "Yes, the quorum holds",
    losesQuorum: "No, the quorum needs it",
    onlyVoter: "No, it is the only voter",
    noLeader: "No, wait for a leader",
    noVote: "No use: it has no vote",
    downNoVote: "Start it, but it has no vote",
    down: "Start it",
  },
  zh: {
    servers: "服务器",
    name: "服务器",
    state: "状态",
    role: "角色",
    leader: "Leader",
    voter: "有投票权",
    learner: "无投票权",
    replica: "只读副本",
    removed: "已移除",
    unknown: "未知",
    zone: "冗余区",
    address: "地址",
    version: "版本",
    lag: "延迟",
    upToDate: "已同步",
    behind: (count: number) => `落后 ${count} 条`,
    contact: "距上次与 Leader 联系的时间",
    restart: "可以重启吗？",
    safe: "可以，法定人数不受影响",
    losesQuorum: "不可以，会失去法定人数",
    onlyVoter: "不可以，它是唯一的投票者",
    noLeader: "不可以，请等待选出 Leader",
    noVote: "无济于事：它没有投票权",
    downNoVote: "请启动它，但它没有投票权",
    down: "请启动它",
  },
});

/** `isBrief` omits the address and the restart verdict. */
export function ServerTable({
  rows,
  isBrief = false,
}: {
  readonly rows: readonly ServerRow[];
  readonly isBrief?: boolean;
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const hidden = [
    ...(isBrief ? ["address", "restart"] : []),
    ...(rows.some(({ zone }) => zone !== "") ? [] : ["zone"]),
  ];
  return (
    <DataTable
      label={words.servers}
      rows={rows}
      columns={columnsOf(words).filter(({ name }) => !hidden.includes(name))}
      idOf={({ name, address }) => `${name} ${address}`}
      hrefOf={({ name }) => router.href({ page: "node", node: name })}
      empty=""
    />
  );
}

function columnsOf(words: (typeof text)[Language]): readonly Column<ServerRow>[] {
  const column = (
    name: "name" | "state" | "role" | "zone" | "address" | "version" | "lag" | "restart",
    width: string,
    cell: Column<ServerRow>["cell"],
  ): Column<ServerRow> => ({ name, title: words[name], width: `minmax(${width})`, cell });

  return [
    column("name", "80px, 1.2fr", ({ name }) => name),
    column("state", "104px, 1fr", ({ health }) => <StatusBadge state={health} />),
    column("role", "64px, 1fr", ({ role }) => words[role]),
    column("zone", "48px, 1fr", ({ zone }) => zone),
    column("address", "48px, 1.6fr", ({ address }) => (
      <span class="address mono" title={address}>
        {address}
      </span>
    )),
    column("version", "72px, 1.4fr", ({ version }) => version),
    column("lag", "80px, 1.8fr", ({ behindCount, lastContactMs }) =>
      behindCount === undefined ? null : (
        <>
          {behindCount === 0 ? words.upToDate : words.behind(behindCount)}
          {lastContactMs === undefined ? null : (
            <span class="quiet after" title={words.contact}>
              {lastContactMs < 1_000
                ? `${Math.round(lastContactMs)} ms`
                : `${(lastContactMs / 1_000).toFixed(1)} s`}
            </span>
          )}
        </>
      ),
    ),
    column("restart", "96px, 2fr", ({ restart }) => (
      <span class={`restart is-${restart}`}>{words[restart]}</span>
    )),
  ];
}

/** The cluster's mirrors with their lag and last error. Shows nothing if there are none. */
import type { JSX } from "preact";
import { lagMsOf, type Mirror } from "../../../client/mirrors/mirrors.ts";
import type { MirrorState } from "../../../domain/mirrors.ts";
import { mirrors } from "../../data/sources/mirrors.ts";
import { cliCommand } from "../../model/commands.ts";
import type { HealthStatus } from "../../model/health/health.ts";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useTarget } from "../../parts/hooks/use-target.ts";
import { StatusBadge } from "../../parts/status-badge.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import { renderSpan } from "../../text/age.ts";
import { messages, plural } from "../../text/language.ts";

const text = messages({
  en: {
    mirrors: "Mirrors",
    connecting: "connecting",
    following: "following",
    failing: "failing",
    paused: "paused",
    stopped: "stopped",
    unknown: "unknown",
    copies: (prefix: string, from: string, to: string) => `copies ${prefix} from ${from} to ${to}`,
    keys: (count: number) => plural(count, "key", "keys"),
    current: "up to date",
    behind: (span: string) => `${span} behind`,
    delay: (delay: string) => `delayed by ${delay}`,
    readyItems: (count: number) =>
      `Queue items: ${count} ready here, including any that are delayed or dead letters at the source.`,
    writable: "Its keys are writable until it resumes.",
    deletion: (count: number, total: number) =>
      `It would delete ${count} of ${total} keys. To review them, run`,
  },
  zh: {
    mirrors: "镜像",
    connecting: "连接中",
    following: "同步中",
    failing: "异常",
    paused: "已暂停",
    stopped: "已停止",
    unknown: "未知",
    copies: (prefix: string, from: string, to: string) => `将 ${from} 的 ${prefix} 复制到 ${to}`,
    keys: (count: number) => `${count} 个键`,
    current: "已是最新",
    behind: (span: string) => `落后 ${span}`,
    delay: (delay: string) => `延迟 ${delay}`,
    readyItems: (count: number) => `队列项：${count} 个在此处就绪，包括在源端为延迟项或死信的项。`,
    writable: "恢复之前，这些键可以写入。",
    deletion: (count: number, total: number) => `将删除 ${total} 个键中的 ${count} 个。要查看这些键，请运行`,
  },
});

const healthOfState: Readonly<Record<MirrorState, HealthStatus>> = {
  connecting: "unknown",
  following: "passing",
  failing: "critical",
  paused: "warning",
  stopped: "critical",
};

export function Mirrors(): JSX.Element | null {
  const words = useText(text);
  const live = useLive(mirrors);
  const problem = live.freshness.value.problem?.kind;
  const all = problem === "denied" ? [] : (live.value.value ?? []);
  if (all.length === 0) return null;
  return (
    <section aria-label={words.mirrors}>
      <h2>{words.mirrors}</h2>
      <ul class="card findings">
        {all.map((mirror) => (
          <Row key={`${mirror.Namespace}/${mirror.Name}`} mirror={mirror} isCurrent={problem === undefined} />
        ))}
      </ul>
    </section>
  );
}

/** Only the leader knows the status, so the last one says nothing once a read fails. */
function Row({ mirror, isCurrent }: { readonly mirror: Mirror; readonly isCurrent: boolean }): JSX.Element {
  const words = useText(text);
  const { Name, Namespace, From, Prefix, TargetPrefix, Status } = mirror;

  return (
    <li>
      {isCurrent ? (
        <StatusBadge
          state={
            Status.State === "following" && Status.Warnings.length > 0
              ? "warning"
              : healthOfState[Status.State]
          }
          label={words[Status.State]}
        />
      ) : (
        <StatusBadge state="unknown" label={words.unknown} />
      )}
      <div>
        <p>
          <strong>{Namespace === "" ? Name : `${Namespace}/${Name}`}</strong>{" "}
          {words.copies(Prefix || "/", Status.Address || From.join(", "), TargetPrefix || "/")}
        </p>
        {isCurrent ? <Details {...mirror} /> : null}
      </div>
    </li>
  );
}

function Details(mirror: Mirror): JSX.Element {
  const words = useText(text);
  const language = useUi().language.value;
  const { Name, Namespace, Delay, Status } = mirror;
  const target = { ...useTarget(), namespace: Namespace };

  const lagMs = lagMsOf(mirror);
  const isUpToDate = Status.State === "following" && lagMs < 1000 && Status.UpstreamState === "";
  const facts = [
    words.keys(Status.Keys),
    isUpToDate ? words.current : words.behind(renderSpan(lagMs, language)),
    ...(Delay === "0s" ? [] : [words.delay(Delay)]),
  ];

  return (
    <>
      <p class="quiet">{facts.join(" · ")}</p>
      {Status.LastError === "" ? null : <p lang="en">{Status.LastError}</p>}
      {Status.Warnings.map((warning) => (
        <p key={warning} lang="en">
          {warning}
        </p>
      ))}
      {Status.ReadyItems === 0 ? null : <p>{words.readyItems(Status.ReadyItems)}</p>}
      {Status.State === "paused" ? <p>{words.writable}</p> : null}
      {Status.Deletion === undefined ? null : (
        <p>
          {words.deletion(Status.Deletion.Count, Status.Deletion.Total)}{" "}
          <code>{cliCommand(target, "mirror read", [`-name=${Name}`])}</code>
        </p>
      )}
    </>
  );
}

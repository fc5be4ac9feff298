/** Live agent log. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { agentMonitor } from "../../../client/agent/agent.ts";
import { apiHref } from "../../../client/http/route.ts";
import { cliCommand, curlCommand } from "../../model/commands.ts";
import { levelOf } from "../../model/line-tail.ts";
import { CopyCommands } from "../../parts/copy.tsx";
import { LineBox } from "../../parts/line-box.tsx";
import { PageTitle } from "../../parts/page-title.tsx";
import { SearchField, useSearch } from "../../parts/search-field.tsx";
import { useLines } from "../../parts/hooks/use-lines.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { useTarget } from "../../parts/hooks/use-target.ts";
import { messages } from "../../text/language.ts";
import { ProblemPanel } from "../../parts/loaded.tsx";

const text = messages({
  en: {
    logs: "Logs",
    level: "Level",
    hint: "Filter log lines",
    pause: "Pause",
    resume: "Resume",
    quiet: "Waiting for log lines. An idle agent logs little at this level.",
    count: (shown: number, all: number) => `${shown} of the last ${all} lines`,
  },
  zh: {
    logs: "日志",
    level: "级别",
    hint: "过滤日志行",
    pause: "暂停",
    resume: "继续",
    quiet: "等待下一行。空闲的 Agent 在此级别很少输出日志。",
    count: (shown: number, all: number) => `最近 ${all} 行中的 ${shown} 行`,
  },
});

const levels = ["trace", "debug", "info", "warn", "error"] as const;
/** Maximum lines retained for searching. */
const retainedMax = 5_000;
/** Maximum lines rendered. */
const drawnMax = 1_000;

const fields = { line: (line: string): readonly string[] => [line] } as const;

export function Page(): JSX.Element {
  const target = { ...useTarget(), datacenter: "" };
  const words = useText(text);
  const { live, router } = useUi();
  const level = router.query.value.get("level") ?? "info";
  const [isPaused, setPaused] = useState(false);
  const search = useSearch(fields);

  const { lines, first, problem } = useLines(
    (signal) => agentMonitor(live.agent, { level, json: false, signal }),
    {
      key: level,
      countMax: retainedMax,
      isPaused,
    },
  );
  const found = lines
    .map((line, at) => ({ id: first + at, text: line, kind: levelOf(line) }))
    .filter((line) => search.fits(line.text));

  return (
    <>
      <PageTitle title={words.logs}>
        <span class="quiet">{lines.length === 0 ? "" : words.count(found.length, lines.length)}</span>
        <span class="gap" />
        <CopyCommands
          commands={{
            curl: curlCommand(
              target,
              `${apiHref("GET /v1/agent/monitor")}?loglevel=${encodeURIComponent(level)}`,
              {
                isEndless: true,
              },
            ),
            CLI: cliCommand(target, "monitor", [`-log-level=${level}`]),
          }}
        />
      </PageTitle>
      <div class="toolbar">
        <SearchField search={search} hint={words.hint} />
        <label>
          {words.level}{" "}
          <select value={level} onChange={(event) => router.setQuery({ level: event.currentTarget.value })}>
            {levels.map((one) => (
              <option key={one}>{one}</option>
            ))}
          </select>
        </label>
        <button type="button" data-keys="p" aria-pressed={isPaused} onClick={() => setPaused(!isPaused)}>
          {isPaused ? words.resume : words.pause}
        </button>
      </div>
      {problem === undefined ? null : <ProblemPanel problem={problem} />}
      {lines.length === 0 && problem === undefined ? <p class="quiet">{words.quiet}</p> : null}
      {lines.length === 0 && problem !== undefined ? null : (
        <LineBox label={words.logs} lines={found.slice(-drawnMax)} />
      )}
    </>
  );
}

/** The heaviest callers and the slow requests, as in `proconsul top`. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { groupings, readLoad, type Grouping, type LoadReport } from "../../../client/load/load.ts";
import type { Route } from "../../model/address.ts";
import { useLive } from "../../parts/hooks/use-live.ts";
import { Loaded } from "../../parts/loaded.tsx";
import { usePageStyle } from "../../parts/page-style.ts";
import { PageTitle } from "../../parts/page-title.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import chartStyle from "../../style/chart.css" with { type: "text" };
import style from "../../style/load.css" with { type: "text" };
import { renderQuantity } from "../../text/quantity.ts";
import { cleanServerMessage } from "../../text/server-message.ts";
import { CallerTable, SlowTable } from "./load-tables.tsx";
import { text } from "./load-text.ts";

type List = "callers" | "slow";

export function Page({ route }: { readonly route: Route }): JSX.Element {
  const only = route.page === "slow" ? "slow" : "callers";
  return (
    <>
      <PageTitle title={useText(text)[only]} />
      <Load key={only} only={only} />
    </>
  );
}

/** Shows both lists under headings, or `only` one. */
export function Load({ only }: { readonly only?: List }): JSX.Element {
  usePageStyle(chartStyle);
  usePageStyle(style);
  const words = useText(text);
  const query = useUi().router.query.value;
  const isLocal = query.get("scope") === "local";
  const grouping = groupings.find((name) => name === query.get("by"));
  const by = grouping === undefined ? groupings : [grouping];

  const live = useLive<LoadReport>({
    key: `load:${String(isLocal)}:${by.join(",")}`,
    topics: [],
    read: (agent, options) => readLoad(agent, { isLocal, by, limit: 100 }, options),
  });
  const [paused, setPaused] = useState<{ readonly live: unknown; readonly report: LoadReport | undefined }>();
  const frozen = paused?.live === live ? paused.report : undefined;

  return (
    <section class="load">
      <div class="toolbar">
        {only === undefined ? <h2>{words.callers}</h2> : null}
        <p class="chart-note">{only === "slow" ? "" : words.callersNote}</p>
        <Picker name="scope" choices={["servers", "local"]} chosen={isLocal ? "local" : "servers"} />
        {only === "slow" ? null : (
          <Picker name="by" choices={["all", ...groupings]} chosen={grouping ?? "all"} />
        )}
        <button
          type="button"
          onClick={() => setPaused(frozen === undefined ? { live, report: live.value.value } : undefined)}
        >
          {frozen === undefined ? words.pause : words.resume}
        </button>
      </div>
      {["missing", "absent"].includes(live.freshness.value.problem?.kind ?? "") ? (
        <p class="quiet">{words.unsupported}</p>
      ) : (
        <Loaded live={live}>{(report) => <Report report={frozen ?? report} by={by} only={only} />}</Loaded>
      )}
    </section>
  );
}

type Choice = Grouping | "all" | "servers" | "local";

/** Keeps the choice in the URL, unless it is the first. */
function Picker({
  name,
  choices,
  chosen,
}: {
  readonly name: "scope" | "by";
  readonly choices: readonly Choice[];
  readonly chosen: Choice;
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();

  return (
    <div class="range-picker" role="group" aria-label={words[name]}>
      {choices.map((choice, at) => (
        <button
          key={choice}
          type="button"
          aria-pressed={choice === chosen}
          onClick={() => router.setQuery({ [name]: at === 0 ? "" : choice })}
        >
          {words[choice]}
        </button>
      ))}
    </div>
  );
}

function Report({
  report,
  by,
  only,
}: {
  readonly only: List | undefined;
  readonly report: LoadReport;
  readonly by: readonly Grouping[];
}): JSX.Element {
  const words = useText(text);
  const language = useUi().language.value;

  const answered = report.Agents.filter((agent) => agent.Error === "");
  const shares = answered.map(({ Name, Busy }) => `${Name} ${Math.round(Busy * 100)} %`);
  const off = answered.filter((agent) => agent.SlowThresholdMs === 0).map(({ Name }) => Name);
  const thresholds = [...new Set(answered.map((agent) => agent.SlowThresholdMs))]
    .filter((ms) => ms > 0)
    .map((ms) => renderQuantity(ms, "ms", language));

  return (
    <>
      {report.Agents.filter((agent) => agent.Error !== "").map((agent) => (
        <p key={agent.Name} class="page-alert">
          <strong>{words.silent(agent.Name)}</strong> {cleanServerMessage(agent.Error)}
        </p>
      ))}
      <p class="load-busy">
        <span class="quiet">{words.busy}</span> {shares.join(" · ")}
      </p>
      {only === "slow" ? null : <CallerTable rows={report.Callers} by={by} />}
      {only === "callers" ? null : (
        <>
          <div class="toolbar">
            {only === undefined ? <h2>{words.slow}</h2> : null}
            <p class="chart-note">
              {thresholds.length === 0 ? "" : words.slowNote(thresholds.join(" / "))}{" "}
              {off.length === 0 ? "" : words.slowOff(off.join(", "))}
            </p>
          </div>
          <SlowTable rows={report.Slow} />
        </>
      )}
    </>
  );
}

/** Search, a menu for each label, and a chip for each state. */
import type { JSX } from "preact";
import type { SiteState } from "../../client/sites/overview.ts";
import { query, setQuery, toggleQuery } from "./query.ts";
import { countIn, labelValues, selectRows, stateRanks, type SiteRow } from "./rows.ts";
import { StateBadge } from "./state-badge.tsx";
import { words } from "./text.ts";

export function Filters({
  rows,
  hasDrift,
}: {
  readonly rows: readonly SiteRow[];
  readonly hasDrift: boolean;
}): JSX.Element {
  const selected = selectRows(rows, query.value);
  const chosen = query.value.getAll("status");
  const states = (Object.keys(stateRanks) as SiteState[]).filter(
    (state) => chosen.includes(state) || countIn(rows, state) > 0,
  );

  return (
    <search>
      <div class="toolbar">
        <div class="search">
          <input
            type="search"
            name="q"
            aria-label={words.search}
            placeholder={words.searchHint}
            value={query.value.get("q") ?? ""}
            autocomplete="off"
            spellcheck={false}
            data-keys="/"
            onInput={({ currentTarget: { value } }) => setQuery({ q: value === "" ? [] : [value] })}
          />
        </div>
        {labelValues(rows).map(([name, values]) => (
          <LabelMenu key={name} name={name} values={values} />
        ))}
      </div>
      <div class="toolbar">
        {states.map((state) => (
          <button
            key={state}
            type="button"
            class="chip"
            aria-pressed={chosen.includes(state)}
            onClick={() => toggleQuery("status", state)}
          >
            <StateBadge state={state} /> {countIn(selected, state)}
          </button>
        ))}
        {hasDrift ? (
          <button
            type="button"
            class="chip"
            aria-pressed={query.value.has("drift")}
            onClick={() => setQuery({ drift: query.value.has("drift") ? [] : ["1"] })}
          >
            <span class="drift">{words.drift}</span> {selected.filter(({ drift }) => drift.length > 0).length}
          </button>
        ) : null}
      </div>
    </search>
  );
}

function LabelMenu({
  name,
  values,
}: {
  readonly name: string;
  readonly values: readonly string[];
}): JSX.Element {
  const options = values.map((value) => `${name}=${value}`);
  const labels = query.value.getAll("label");
  const others = labels.filter((label) => !options.includes(label));

  return (
    <select
      aria-label={words.label(name)}
      value={labels.find((label) => options.includes(label)) ?? ""}
      onChange={({ currentTarget: { value } }) =>
        setQuery({ label: value === "" ? others : [...others, value] })
      }
    >
      <option value="">{words.anyValue(name)}</option>
      {options.map((option) => (
        <option key={option} value={option}>
          {option}
        </option>
      ))}
    </select>
  );
}

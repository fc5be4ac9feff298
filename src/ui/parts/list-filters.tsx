/** One-click filters of a list: status chips with counts, tags, and a menu of all tags. Their state is in the URL. */
import type { ComponentChildren, JSX } from "preact";
import { useMemo } from "preact/hooks";
import { countValues } from "../model/count-values.ts";
import { compareNames } from "../model/names.ts";
import { withExactTerm } from "../model/search-words.ts";
import { badgeOf, isSplit, statusFilters, type StatusFilter } from "../model/health/status-filter.ts";
import style from "../style/lists.css" with { type: "text" };
import { messages, renderCount } from "../text/language.ts";
import { usePageStyle } from "./page-style.ts";
import type { Router } from "./router.ts";
import { StatusBadge } from "./status-badge.tsx";
import { useText, useUi } from "./ui.ts";

const text = messages({
  en: {
    filters: "Filters",
    all: "All",
    down: "Down",
    degraded: "Degraded",
    critical: "Failing",
    warning: "Warning",
    passing: "Passing",
    maintenance: "Maintenance",
    drained: "Drained",
    unknown: "No checks",
    imported: "Imported",
    filterBy: (value: string) => `Filter by ${value}`,
  },
  zh: {
    filters: "筛选",
    all: "全部",
    down: "不可用",
    degraded: "降级",
    critical: "异常",
    warning: "警告",
    passing: "正常",
    maintenance: "维护中",
    drained: "已摘流",
    unknown: "无检查",
    imported: "已导入",
    filterBy: (value: string) => `按 ${value} 筛选`,
  },
});

/** Rows that pass the status filter, and the row count of each filter. */
export interface ByStatus<Row> {
  readonly rows: readonly Row[];
  readonly chosen: StatusFilter | undefined;
  readonly total: number;
  readonly counts: ReadonlyMap<StatusFilter, number>;
}

/** Applies `?status=`. `filtersOf` must not change between renders. */
export function useStatusFilter<Row>(
  rows: readonly Row[],
  filtersOf: (row: Row) => readonly StatusFilter[],
): ByStatus<Row> {
  const wanted = useUi().router.query.value.get("status");
  return useMemo(() => {
    const chosen = statusFilters.find((one) => one === wanted);
    return {
      rows: chosen === undefined ? rows : rows.filter((row) => filtersOf(row).includes(chosen)),
      chosen,
      total: rows.length,
      counts: countValues(rows.flatMap(filtersOf)),
    };
  }, [rows, wanted]);
}

/** Shown even with a count of zero, since "Failing 0" is an answer. A list without rows has no counts. */
const permanent: ReadonlySet<StatusFilter> = new Set(["critical", "warning", "passing"]);

/** `children` are further filters on the same line. */
export function StatusChips<Row>({
  byStatus: { chosen, total, counts },
  children,
}: {
  readonly byStatus: ByStatus<Row>;
  readonly children?: ComponentChildren;
}): JSX.Element {
  usePageStyle(style);
  const words = useText(text);
  const { router, language } = useUi();

  const chip = (status: StatusFilter | undefined, count: number): JSX.Element => (
    <button
      key={status}
      type="button"
      class="chip"
      aria-pressed={status === chosen}
      onClick={() => router.setQuery({ status: status === chosen ? undefined : status })}
    >
      {status === undefined || status === "imported" ? (
        words[status ?? "all"]
      ) : (
        <StatusBadge state={badgeOf(status)} label={words[status]} />
      )}{" "}
      {total === 0 ? null : <strong>{renderCount(count, language.value)}</strong>}
    </button>
  );

  return (
    <div class="filters" role="group" aria-label={words.filters}>
      {chip(undefined, total)}
      {statusFilters
        .filter(
          (status) =>
            status === chosen ||
            ((counts.has(status) || permanent.has(status)) && !isSplit(status, (one) => counts.has(one))),
        )
        .map((status) => chip(status, counts.get(status) ?? 0))}
      {children}
    </div>
  );
}

function addTerm(router: Router, field: string, value: string): void {
  router.setQuery({ q: withExactTerm(router.query.peek().get("q") ?? "", field, value) });
}

const optionsMax = 200;

/** Menu of the most frequent values of a search field. It is also the keyboard's way to `FilterTags`. */
export function FilterMenu<Row>({
  title,
  field,
  rows,
  valuesOf,
}: {
  readonly title: string;
  readonly field: string;
  readonly rows: readonly Row[];
  readonly valuesOf: (row: Row) => readonly string[];
}): JSX.Element | null {
  const { router } = useUi();
  const words = useText(text);
  const options = useMemo(
    () =>
      [...countValues(rows.flatMap(valuesOf))]
        .slice(0, optionsMax)
        .toSorted(([one], [other]) => compareNames(one, other)),
    [rows],
  );
  if (options.length === 0) return null;

  const choose = ({ currentTarget: menu }: { readonly currentTarget: HTMLSelectElement }): void => {
    addTerm(router, field, menu.value);
    menu.selectedIndex = 0;
  };

  return (
    <select class="chip" aria-label={words.filterBy(title)} onChange={choose}>
      <option value="" hidden>
        {title}
      </option>
      {options.map(([value, count]) => (
        <option key={value} value={value}>{`${value} (${count})`}</option>
      ))}
    </select>
  );
}

/** Tags on one line; a click adds the tag to the search. They are no Tab stops, because a list is one. */
export function FilterTags({
  field,
  values,
  room,
}: {
  readonly field: string;
  readonly values: readonly string[];
  /** Available width in characters. The first tag is always shown. */
  readonly room: number;
}): JSX.Element {
  const { router } = useUi();
  const words = useText(text);
  usePageStyle(style);

  // Each tag's padding takes about two characters.
  let used = 0;
  const limit = Math.max(1, values.filter((value) => (used += value.length + 2) <= room).length);
  const rest = values.slice(limit);

  return (
    <>
      {values.slice(0, limit).map((value) => (
        <button
          key={value}
          type="button"
          class="tag"
          tabIndex={-1}
          title={words.filterBy(value)}
          onClick={() => addTerm(router, field, value)}
        >
          {value}
        </button>
      ))}
      {rest.length === 0 ? null : <span class="tag-more" title={rest.join(", ")}>{`+${rest.length}`}</span>}
    </>
  );
}

/** Instances of a service, failing ones first with their reason, optionally grouped. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import {
  hasTrait,
  instanceFields,
  groupInstances,
  traits,
  type InstanceRow,
  type Trait,
} from "../../model/health/instances.ts";
import { checkOutput } from "../../model/health/faults.ts";
import { compareStatuses, failingCheckOf, isPlanned } from "../../model/health/health.ts";
import { compareNames } from "../../model/names.ts";
import { otherPortsText } from "../../model/service-traits.ts";
import { summarizeOutput } from "../../model/health/reason.ts";
import { Age } from "../../parts/age.tsx";
import { Changing } from "../../parts/changing.tsx";
import { DataTable, type Column } from "../../parts/data-table.tsx";
import { lazy } from "../../parts/lazy.ts";
import { FilterTags } from "../../parts/list-filters.tsx";
import { NothingFound, SearchField, useSearch } from "../../parts/search-field.tsx";
import { StatusBadge } from "../../parts/status-badge.tsx";
import { usePeer, useText, useUi } from "../../parts/ui.ts";
import { renderCount, type Language } from "../../text/language.ts";
import { text } from "./text.ts";

const GroupList = lazy(async () => (await import("./group-list.tsx")).GroupList);
const Removal = lazy(async () => (await import("../instance/removal.tsx")).Removal);
const RowButton = lazy(async () => (await import("../overrides/buttons.tsx")).RowButton);
const FailingInstances = lazy(async () => (await import("./failing-instances.tsx")).FailingInstances);

const idOf = ({ node, id }: InstanceRow): string => `${node}\u0000${id}`;

const groupings = ["node", "version"] as const;

export function InstanceList({
  service,
  rows,
}: {
  readonly service: string;
  readonly rows: readonly InstanceRow[];
}): JSX.Element {
  const words = useText(text);
  const { dialogs, router } = useUi();
  const search = useSearch(instanceFields);
  const peer = usePeer();
  const [selected, setSelected] = useState<ReadonlySet<string>>(new Set());

  const remove = (some: readonly InstanceRow[]): void =>
    dialogs.open(<Removal rows={some} service={service} />);
  const maySelect = peer === "" && rows.length > 1;
  const columns = [...useColumns()];
  if (peer === "") columns.push(actionColumn(words, (row) => remove([row])));
  if (maySelect) columns.push(selectionColumn(words, selected, setSelected));

  const query = router.query.value;
  const grouping = groupings.find((one) => one === query.get("group"));
  const chosen = traits.flatMap((trait) => {
    const value = query.get(trait);
    return value === null ? [] : [{ trait, value }];
  });
  const shown = rows.filter(
    (row) => chosen.every(({ trait, value }) => hasTrait(row, trait, value)) && search.fits(row),
  );

  return (
    <div class="instance-list">
      <div class="toolbar">
        <SearchField search={search} hint={words.hint} />
        {chosen.map(({ trait, value }) => (
          <TraitChip key={trait} trait={trait} value={value} />
        ))}
        <GroupingMenu chosen={grouping ?? ""} />
      </div>
      {maySelect && grouping === undefined ? (
        <FailingInstances
          rows={rows}
          selected={shown.filter((row) => selected.has(idOf(row)))}
          shown={shown}
          onSelect={(some) => setSelected(new Set(some.map(idOf)))}
          onRemove={remove}
        />
      ) : null}
      {grouping === undefined ? (
        <DataTable
          label={words.instances}
          rows={shown}
          columns={columns}
          idOf={idOf}
          hrefOf={({ node, id }) => router.href({ page: "instance", service, node, id }, { peer })}
          empty={
            <NothingFound
              typed={[...chosen.map(({ value }) => value), search.typed].join(" ").trim()}
              others={Object.fromEntries(traits.map((trait) => [trait, undefined]))}
            />
          }
        />
      ) : (
        <GroupList service={service} groups={groupInstances(shown, grouping)} by={grouping} />
      )}
    </div>
  );
}

function GroupingMenu({ chosen }: { readonly chosen: string }): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  return (
    <label class="choice">
      {words.group}
      <select value={chosen} onChange={(event) => router.setQuery({ group: event.currentTarget.value })}>
        <option value="">{words.ungrouped}</option>
        {groupings.map((name) => (
          <option key={name} value={name}>
            {words[name]}
          </option>
        ))}
      </select>
    </label>
  );
}

const isDead = ({ instance }: InstanceRow): boolean => failingCheckOf(instance.Checks) !== undefined;

/** Offers to drain every instance, and to deregister a failing one. */
function actionColumn(
  words: (typeof text)[Language],
  onRemove: (row: InstanceRow) => void,
): Column<InstanceRow> {
  return {
    name: "action",
    title: words.action,
    width: "104px",
    cell: (row) => (
      <>
        <RowButton row={row} />
        {isDead(row) ? (
          <button
            type="button"
            class="quiet-button"
            aria-label={words.deregisterOne(row.id)}
            onClick={() => onRemove(row)}
          >
            {words.deregister}
          </button>
        ) : null}
      </>
    ),
  };
}

function selectionColumn(
  words: (typeof text)[Language],
  selected: ReadonlySet<string>,
  onChange: (selected: ReadonlySet<string>) => void,
): Column<InstanceRow> {
  const toggle = (id: string): void => {
    const next = new Set(selected);
    if (!next.delete(id)) next.add(id);
    onChange(next);
  };
  return {
    name: "select",
    title: words.select,
    width: "44px",
    cell: (row) => (
      <input
        type="checkbox"
        aria-label={`${words.select} ${row.id}`}
        checked={selected.has(idOf(row))}
        onChange={() => toggle(idOf(row))}
      />
    ),
  };
}

/** Removable chip for the active group filter. */
function TraitChip({ trait, value }: { readonly trait: Trait; readonly value: string }): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const shown = words.only(words[trait], value);
  return (
    <button
      type="button"
      class="chip"
      aria-label={words.take(shown)}
      onClick={() => router.setQuery({ [trait]: undefined })}
    >
      {shown} ×
    </button>
  );
}

function useColumns(): readonly Column<InstanceRow>[] {
  const words = useText(text);
  return [
    {
      name: "instance",
      title: words.instance,
      width: "minmax(64px, 3fr)",
      cell: ({ id }) => id,
      compare: (one, other) => compareNames(one.id, other.id),
    },
    {
      name: "state",
      title: words.state,
      width: "minmax(120px, 1.4fr)",
      cell: ({ health }) => (
        <Changing value={health}>
          <StatusBadge state={health} />
        </Changing>
      ),
      compare: (one, other) => compareStatuses(one.health, other.health),
    },
    {
      name: "since",
      title: words.since,
      width: "64px",
      cell: ({ sinceMs }) => <Age at={sinceMs} isSpan />,
      compare: (one, other) => (one.sinceMs ?? 0) - (other.sinceMs ?? 0),
    },
    {
      name: "why",
      title: words.why,
      width: "minmax(64px, 7fr)",
      cell: (row) => <Reason row={row} />,
    },
    {
      name: "node",
      title: words.node,
      width: "minmax(48px, 2fr)",
      cell: ({ node }) => node,
      compare: (one, other) => compareNames(one.node, other.node),
    },
    {
      name: "address",
      title: words.address,
      width: "minmax(168px, 2.4fr)",
      cell: ({ address, instance }) => (
        <span class="mono">
          <span class="address" title={address}>
            {address}
          </span>
          <span class="quiet">{otherPortsText(instance.Service)}</span>
        </span>
      ),
    },
    {
      name: "tags",
      title: words.tags,
      width: "minmax(32px, 3fr)",
      cell: ({ tags }) => (
        <div class="tag-line">
          <FilterTags field="tag" values={tags} room={22} />
        </div>
      ),
    },
  ];
}

/** Shows the failing check's output, or the number of passing checks. */
function Reason({ row }: { readonly row: InstanceRow }): JSX.Element {
  const words = useText(text);
  const { language } = useUi();
  const { instance } = row;
  const reason = isPlanned(row.health) ? (failingCheckOf(instance.Checks) ?? row.reason) : row.reason;
  const count = instance.Checks.length;
  if (reason === undefined) {
    const caption =
      count === 0
        ? words.noChecks
        : count === 1
          ? words.check
          : words.checks(renderCount(count, language.value));
    return <span class="quiet">{caption}</span>;
  }
  const gist = summarizeOutput(checkOutput(reason));
  return (
    <span class="gist" title={checkOutput(reason)}>
      {gist === "" ? reason.Name : gist}
    </span>
  );
}

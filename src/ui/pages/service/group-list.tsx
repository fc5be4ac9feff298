/** Instances grouped by node, version or tag, to reveal what the failing ones have in common. */
import type { JSX } from "preact";
import type { InstanceGroup, Trait } from "../../model/health/instances.ts";
import { compareNames } from "../../model/names.ts";
import { DataTable, type Column } from "../../parts/data-table.tsx";
import { StatusBadge } from "../../parts/status-badge.tsx";
import { usePeer, useText, useUi } from "../../parts/ui.ts";
import { renderShare } from "../../text/counts.ts";
import { text } from "./text.ts";

/** Each group links to its instances. */
export function GroupList({
  service,
  groups,
  by,
}: {
  readonly service: string;
  readonly groups: readonly InstanceGroup[];
  readonly by: Trait;
}): JSX.Element {
  const words = useText(text);
  const { router, language } = useUi();
  const peer = usePeer();

  const columns: readonly Column<InstanceGroup>[] = [
    {
      name: "name",
      title: words[by],
      width: "minmax(140px, 2fr)",
      cell: ({ name }) => name,
      compare: (one, other) => compareNames(one.name, other.name),
    },
    {
      name: "state",
      title: words.state,
      width: "minmax(140px, 2fr)",
      cell: ({ worst, worstCount, total }) => (
        <StatusBadge
          state={worst}
          label={renderShare({ count: worstCount, total, health: worst }, language.value)}
        />
      ),
    },
    {
      name: "instances",
      title: words.instances,
      width: "90px",
      isNumber: true,
      cell: ({ total }) => total,
      compare: (one, other) => one.total - other.total,
    },
  ];

  return (
    <DataTable
      label={words[by]}
      rows={groups}
      columns={columns}
      idOf={({ name }) => name}
      hrefOf={({ name }) =>
        router.href({ page: "serviceTab", service, tab: "instances" }, { peer, [by]: name })
      }
      empty={words.noTags}
    />
  );
}

/** Shows the instance count per tag. */
export function TagList({
  service,
  tags,
}: {
  readonly service: string;
  readonly tags: readonly InstanceGroup[];
}): JSX.Element {
  return <GroupList service={service} groups={tags} by="tag" />;
}

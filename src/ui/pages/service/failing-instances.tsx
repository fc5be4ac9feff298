/** Bar above the instances of a service: what the failing ones share, and actions on several. */
import type { JSX } from "preact";
import { commonTraits } from "../../model/health/common-traits.ts";
import { failingCheckOf, isFailing } from "../../model/health/health.ts";
import type { InstanceRow } from "../../model/health/instances.ts";
import { useText } from "../../parts/ui.ts";
import { messages } from "../../text/language.ts";
import { lazy } from "../../parts/lazy.ts";

const SelectionButtons = lazy(async () => (await import("../overrides/buttons.tsx")).SelectionButtons);

const text = messages({
  en: {
    all: (count: number) => (count === 2 ? "Both failing instances" : `All ${count} failing instances`),
    version: "have the version",
    node: "run on the node",
    tag: "have the tag",
    meta: "have the metadata",
    others: (count: number, total: number) => `(${count} of the other ${total})`,
    selectFailing: (count: number) => `Select ${count} failing`,
    selectAll: (count: number) => `Select all ${count}`,
    clear: "Clear selection",
    remove: (count: number) => `Deregister ${count} selected…`,
  },
  zh: {
    all: (count: number) => `全部 ${count} 个异常实例`,
    version: "的版本都是",
    node: "都位于节点",
    tag: "都有标签",
    meta: "都有元数据",
    others: (count: number, total: number) => `（其余 ${total} 个中有 ${count} 个）`,
    selectFailing: (count: number) => `选择 ${count} 个异常实例`,
    selectAll: (count: number) => `全选 ${count} 个`,
    clear: "取消选择",
    remove: (count: number) => `注销所选的 ${count} 个…`,
  },
});

const traitsMax = 2;

export function FailingInstances({
  rows,
  shown,
  selected,
  onSelect,
  onRemove,
}: {
  readonly rows: readonly InstanceRow[];
  /** Instances that match the filters. Hidden ones are never removed or drained. */
  readonly shown: readonly InstanceRow[];
  readonly selected: readonly InstanceRow[];
  readonly onSelect: (rows: readonly InstanceRow[]) => void;
  readonly onRemove: (rows: readonly InstanceRow[]) => void;
}): JSX.Element {
  const words = useText(text);
  const failingCount = rows.filter(({ health }) => isFailing(health)).length;
  // An instance of which only the sidecar fails still serves the callers outside the mesh.
  const failing = shown.filter(
    ({ health, instance }) => isFailing(health) && failingCheckOf(instance.Checks) !== undefined,
  );
  const service = selected[0]?.instance.Service.Service;

  return (
    <div class="toolbar failing-instances">
      <p>
        {commonTraits(rows)
          .slice(0, traitsMax)
          .map(({ kind, value, otherCount }) => (
            <span key={`${kind} ${value}`}>
              {words.all(failingCount)} {words[kind]} <strong>{value}</strong>{" "}
              <span class="quiet">{words.others(otherCount, rows.length - failingCount)}</span>
              <br />
            </span>
          ))}
      </p>
      {failing.length < 2 || selected.length > 0 ? null : (
        <button type="button" onClick={() => onSelect(failing)}>
          {words.selectFailing(failing.length)}
        </button>
      )}
      <button
        type="button"
        disabled={shown.length === 0}
        onClick={() => onSelect(selected.length === 0 ? shown : [])}
      >
        {selected.length === 0 ? words.selectAll(shown.length) : words.clear}
      </button>
      {service === undefined ? null : <SelectionButtons service={service} rows={selected} />}
      {selected.length === 0 ? null : (
        <button type="button" class="danger" onClick={() => onRemove(selected)}>
          {words.remove(selected.length)}
        </button>
      )}
    </div>
  );
}

/** Sliders for the weights of a service's splitter. */
import type { JSX } from "preact";
import { useEffect } from "preact/hooks";
import * as wireChain from "../../../../wire/structs/config/chain.ts";
import { anyObject, text as textOf } from "../../../../client/json/reader.ts";
import type { JsonRecord } from "../../../../client/json/shape.ts";
import { pickOf } from "../../../../client/json/derive.ts";
import { configEntryOf } from "../../../data/sources/mesh.ts";
import { renderEntry, writePermission } from "../../../model/mesh/entry-text.ts";
import { withWeight } from "../../../model/mesh/split-weights.ts";
import { useDisabledReason } from "../../../parts/rows/use-disabled-reason.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import { useLive } from "../../../parts/hooks/use-live.ts";
import { messages } from "../../../text/language.ts";
import { ManagedWarning } from "../../../parts/external-source.tsx";
import { trafficSplit } from "../../../writers/traffic-split.ts";
import { WriteDialog } from "../../../writes/write-dialog.tsx";
import { TargetHealth } from "./target-health.tsx";
import { withRelativeNames } from "../../../model/mesh/relative-names.ts";
import { isSameValue } from "../../../writes/use-draft.ts";

const text = messages({
  en: {
    title: (service: string) => `Traffic split of ${service}`,
    share: (name: string) => `Share of ${name}`,
    percent: (name: string) => `Percent for ${name}`,
    was: (percent: number) => `% (now ${percent})`,
    apply: "Apply…",
    reset: "Reset",
    confirmTitle: (service: string) => `Change the traffic split of ${service}?`,
    act: "Apply",
    why: "Proxies apply the new weights within a second.",
    saved: (service: string) => `Saved the traffic split of ${service}.`,
    outdated: "Someone else changed this split in the meantime. Reset to see their weights.",
  },
  zh: {
    title: (service: string) => `${service} 的流量分配`,
    share: (name: string) => `${name} 的比例`,
    percent: (name: string) => `${name} 的百分比`,
    was: (percent: number) => `%（当前 ${percent}）`,
    apply: "应用…",
    reset: "重置",
    confirmTitle: (service: string) => `更改 ${service} 的流量分配？`,
    act: "应用",
    why: "代理会在一秒内应用新的权重。",
    saved: (service: string) => `已保存 ${service} 的流量分配。`,
    outdated: "其他人已修改了此流量分配。请重置以查看对方的权重。",
  },
});

const toSplitter = pickOf(wireChain.ServiceSplitter, {
  Name: textOf,
  Meta: true,
  Splits: { Weight: true, Service: textOf, ServiceSubset: textOf },
});
const toResolver = pickOf(wireChain.ServiceResolver, { DefaultSubset: textOf, Subsets: anyObject });

function useSplitter(entry: JsonRecord): ReturnType<typeof toSplitter> {
  return toSplitter(withRelativeNames(entry, { own: useUi().router.namespace, implied: "" }));
}

/** Returns the entry; null if it does not exist, and undefined while that is unknown. */
function useEntry(kind: string, name: string): JsonRecord | null | undefined {
  const live = useLive(configEntryOf({ kind, name }));
  return live.freshness.value.problem?.kind === "missing" ? null : live.value.value;
}

/** Returns the splitter that equals a resolver's default subset, so that a canary release can start from there. */
function impliedSplitter(Name: string, resolver: JsonRecord | null | undefined): JsonRecord | undefined {
  const { DefaultSubset, Subsets } = toResolver(resolver ?? {});
  if (DefaultSubset === "") return undefined;
  const others = Object.keys(Subsets).filter((subset) => subset !== DefaultSubset);
  const Splits = [DefaultSubset, ...others].map((ServiceSubset, at) => ({
    Weight: at === 0 ? 100 : 0,
    ServiceSubset,
  }));
  return { Kind: "service-splitter", Name, Splits };
}

/** Renders nothing unless there are two or more splits, or subsets to split between. */
export function Canary({
  service,
  isSplittable,
}: {
  readonly service: string;
  readonly isSplittable: boolean;
}): JSX.Element | null {
  const splitter = useEntry("service-splitter", service);
  const resolver = useEntry("service-resolver", service);
  const stored =
    splitter === null && isSplittable ? impliedSplitter(service, resolver) : (splitter ?? undefined);
  return stored === undefined || toSplitter(stored).Splits.length < 2 ? null : <Sliders stored={stored} />;
}

/** Weights that are not saved yet, and the entry that they were chosen for. */
interface Draft {
  readonly base: JsonRecord;
  readonly weights: readonly number[];
}

function Sliders({ stored }: { readonly stored: JsonRecord }): JSX.Element {
  const words = useText(text);
  const { dialogs, drafts } = useUi();
  const slot = drafts.slot<Draft>("traffic split");
  const typed = slot.get();
  // A save whose response was lost leaves a draft that equals the stored weights.
  const isStored = isSameValue(
    typed?.weights,
    toSplitter(stored).Splits.map(({ Weight }) => Weight),
  );
  useEffect(() => {
    if (isStored) slot.set(undefined);
  }, [isStored]);
  const draft = isStored ? undefined : typed;

  const base = draft?.base ?? stored;
  const { Name: service, Splits: splits, Meta } = useSplitter(base);
  const before = splits.map(({ Weight }) => Weight);
  const weights = draft?.weights ?? before;
  const names = splits.map(
    ({ Service, ServiceSubset }) =>
      [Service === service ? "" : Service, ServiceSubset].filter((part) => part !== "").join(" / ") ||
      service,
  );

  const disabledReason = useDisabledReason(writePermission({ kind: "service-splitter", name: service }));
  const isOutdated = renderEntry(stored) !== renderEntry(base);
  const reset = (): void => slot.set(undefined);
  const change = (index: number, percent: number): void => {
    const next = withWeight(weights, index, percent);
    slot.set(next.every((weight, at) => weight === before[at]) ? undefined : { base, weights: next });
  };

  return (
    <section class="panel split" aria-label={words.title(service)}>
      <h2>{words.title(service)}</h2>
      <ManagedWarning meta={Meta} />
      {names.map((name, at) => (
        <Slider
          key={at}
          name={name}
          weight={weights[at] ?? 0}
          before={before[at] ?? 0}
          isDisabled={disabledReason !== undefined}
          onChange={(percent) => change(at, percent)}
        />
      ))}
      {isOutdated ? (
        <p class="error" role="status">
          {words.outdated}
        </p>
      ) : null}
      <div class="toolbar">
        <button
          type="button"
          class="main"
          disabled={draft === undefined || isOutdated}
          onClick={() =>
            dialogs.open(<Confirmation draft={{ base, weights }} names={names} onSaved={reset} />)
          }
        >
          {words.apply}
        </button>
        {draft === undefined ? null : (
          <button type="button" onClick={reset}>
            {words.reset}
          </button>
        )}
        <span class="quiet">{disabledReason}</span>
      </div>
    </section>
  );
}

function Slider({
  name,
  weight,
  before,
  isDisabled,
  onChange,
}: {
  readonly name: string;
  readonly weight: number;
  readonly before: number;
  readonly isDisabled: boolean;
  readonly onChange: (percent: number) => void;
}): JSX.Element {
  const words = useText(text);
  const shared = { min: 0, max: 100, value: weight, disabled: isDisabled };
  const take = ({ currentTarget }: { readonly currentTarget: HTMLInputElement }): void =>
    onChange(currentTarget.valueAsNumber);

  return (
    <div class="split-row">
      <strong>{name}</strong>
      <input
        type="range"
        {...shared}
        aria-label={words.share(name)}
        aria-valuetext={`${weight} %`}
        onInput={take}
      />
      <input type="number" {...shared} step={0.01} aria-label={words.percent(name)} onChange={take} />
      <span class="quiet">{weight === before ? "%" : words.was(before)}</span>
    </div>
  );
}

/** States the change, then writes it if the entry is still the one that the user saw. */
function Confirmation({
  draft: { base, weights },
  names,
  onSaved,
}: {
  readonly draft: Draft;
  readonly names: readonly string[];
  readonly onSaved: () => void;
}): JSX.Element {
  const words = useText(text);
  const { Name: service, Splits: splits, Meta } = useSplitter(base);

  return (
    <WriteDialog
      writer={trafficSplit}
      targets={[base]}
      input={weights}
      title={words.confirmTitle(service)}
      act={words.act}
      success={() => words.saved(service)}
      onDone={onSaved}
    >
      <ManagedWarning meta={Meta} />
      <ul class="targets">
        {splits.map(({ Weight, Service, ServiceSubset }, at) => (
          <li key={at}>
            {names[at]}: {Weight} % → <strong>{weights[at]} %</strong>{" "}
            {weights[at] === 0 ? null : <TargetHealth service={Service || service} subset={ServiceSubset} />}
          </li>
        ))}
      </ul>
      <p class="quiet">{words.why}</p>
    </WriteDialog>
  );
}

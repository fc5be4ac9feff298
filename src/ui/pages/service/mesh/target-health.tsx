/** Counts the healthy instances that a share of traffic would reach, and warns if there are none. */
import type { JSX } from "preact";
import * as wireChain from "../../../../wire/structs/config/chain.ts";
import { read } from "../../../../client/http/indexed-read.ts";
import { anyObject, listOf, objectOf, text as textOf } from "../../../../client/json/reader.ts";
import type { JsonRecord } from "../../../../client/json/shape.ts";
import { toInstance } from "../../../../client/catalog/rows.ts";
import { apiRoute } from "../../../../client/http/route.ts";
import { pickOf } from "../../../../client/json/derive.ts";
import { DecodeError } from "../../../../lib/errors.ts";
import type { Source } from "../../../data/live.ts";
import { configEntryOf } from "../../../data/sources/mesh.ts";
import { useLive } from "../../../parts/hooks/use-live.ts";
import { StatusBadge } from "../../../parts/status-badge.tsx";
import { useText, useUi } from "../../../parts/ui.ts";
import { messages, plural } from "../../../text/language.ts";
import { splitRelativeName, withRelativeNames } from "../../../model/mesh/relative-names.ts";

const text = messages({
  en: {
    targets: "Targets",
    healthy: (count: number) => plural(count, "healthy instance", "healthy instances"),
    empty: "no healthy instance: these requests fail unless there is a failover",
  },
  zh: {
    targets: "目标",
    healthy: (count: number) => `${count} 个健康实例`,
    empty: "没有健康实例：若无故障转移，这些请求会失败",
  },
});

const toResolver = pickOf(wireChain.ServiceResolver, {
  DefaultSubset: textOf,
  Redirect: anyObject,
  Subsets: { Filter: textOf },
});

/** Counts the mesh endpoints that are not critical. A subset's filter applies to them, as in the proxies. */
function endpointCount(service: string, filter: string): Source<number> {
  const { namespace, name } = splitRelativeName(service);
  const query = { filter: filter || undefined, ...(namespace && { ns: namespace }) };
  const request = { ...apiRoute("GET /v1/health/connect/{service}", { service: name }), query };
  const to = (json: unknown): number =>
    listOf(toInstance)(json).filter(({ Checks }) => Checks.every(({ Status }) => Status !== "critical"))
      .length;
  return {
    key: `endpoints:${JSON.stringify([service, filter])}`,
    topics: [],
    read: (agent, options) => read(agent, request, { ...options, to }),
  };
}

/** Renders nothing if the count is unknown, as for a redirect. `resolver` replaces the stored one. */
export function TargetHealth({
  service,
  subset,
  resolver,
}: {
  readonly service: string;
  readonly subset: string;
  readonly resolver?: JsonRecord | undefined;
}): JSX.Element | null {
  const words = useText(text);
  const stored = useLive(configEntryOf({ kind: "service-resolver", ...splitRelativeName(service) }));
  const known = resolver ?? (stored.freshness.value.problem?.kind === "missing" ? {} : stored.value.value);
  const { DefaultSubset, Subsets, Redirect } = toResolver(known ?? {});

  const { value, freshness } = useLive(
    endpointCount(service, Subsets[subset || DefaultSubset]?.Filter ?? ""),
  );
  const count = value.value;
  if (known === undefined || count === undefined || Object.keys(Redirect).length > 0) return null;
  if (count === 0 && freshness.value.isFiltered) return null;

  return (
    <StatusBadge
      state={count === 0 ? "critical" : "passing"}
      label={count === 0 ? words.empty : words.healthy(count)}
    />
  );
}

const toTarget = pickOf(wireChain.ServiceSplit, { Weight: true, Service: textOf, ServiceSubset: textOf });
const toRouting = objectOf({
  Kind: textOf,
  Name: textOf,
  Splits: listOf(toTarget),
  Routes: listOf(pickOf(wireChain.ServiceRoute, { Destination: toTarget })),
});

/** Lists the targets of a splitter, a router or a resolver's default subset, while the entry is edited. */
export function EntryTargets({ entry }: { readonly entry: JsonRecord | undefined }): JSX.Element | null {
  const words = useText(text);
  const { namespace } = useUi().router;
  const targets = entry === undefined ? [] : targetsOf(entry, namespace);
  if (targets.length === 0) return null;
  return (
    <ul class="banner targets" aria-label={words.targets}>
      {targets.map((target, at) => (
        <li key={at}>
          <strong>{[target.service, target.subset].filter((part) => part !== "").join(" / ")}</strong>{" "}
          <TargetHealth {...target} />
        </li>
      ))}
    </ul>
  );
}

function targetsOf(entry: JsonRecord, own: string): readonly Parameters<typeof TargetHealth>[0][] {
  try {
    const { Kind, Name, Splits, Routes } = toRouting(withRelativeNames(entry, { own, implied: "" }));
    if (Name === "") return [];
    if (Kind === "service-resolver") {
      const subset = toResolver(entry).DefaultSubset;
      return subset === "" ? [] : [{ service: Name, subset, resolver: entry }];
    }
    const routed = Kind === "service-router" ? Routes.map(({ Destination }) => Destination) : [];
    return [...Splits.filter(({ Weight }) => Weight > 0), ...routed].map(({ Service, ServiceSubset }) => ({
      service: Service || Name,
      subset: ServiceSubset,
    }));
  } catch (error) {
    // Saving reports a field of the wrong type.
    if (error instanceof DecodeError) return [];
    throw error;
  }
}

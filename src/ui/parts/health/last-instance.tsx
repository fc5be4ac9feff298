/** Warnings for actions that leave a service without instances. */
import type { JSX } from "preact";
import { instancesOf, services } from "../../data/sources/health.ts";
import { isFailing, isPlanned } from "../../model/health/health.ts";
import { toInstanceRow, type InstanceRow } from "../../model/health/instances.ts";
import { useLive } from "../hooks/use-live.ts";
import { useText } from "../ui.ts";
import { messages } from "../../text/language.ts";
import { useMayBeFiltered } from "../hooks/use-may-be-filtered.ts";

const text = messages({
  en: {
    last: (service: string) => `${service} loses its last instance, and can no longer be discovered.`,
    lastHealthy: (service: string) => `${service} loses its last healthy instance.`,
    onlyHere: (names: string) => `These services lose their last instance: ${names}`,
    partial: "This counts only the instances that your token can read.",
  },
  zh: {
    last: (service: string) => `${service} 将失去最后一个实例，并从目录和 DNS 中消失。`,
    lastHealthy: (service: string) => `${service} 将失去最后一个健康实例。`,
    onlyHere: (names: string) => `以下服务将失去最后一个实例：${names}`,
    partial: "这里只统计了当前令牌可读取的实例。",
  },
});

const serves = ({ health }: InstanceRow): boolean => !isFailing(health) && !isPlanned(health);

/** Warns if the service loses its last instance, or its last healthy one. */
export function LastInstanceWarning({
  service,
  leaving,
  staysRegistered = false,
}: {
  readonly service: string;
  readonly leaving: readonly InstanceRow[];
  /** True for maintenance. */
  readonly staysRegistered?: boolean;
}): JSX.Element | null {
  const words = useText(text);
  const live = useLive(instancesOf(service, ""));
  const all = live.value.value?.map((one) => toInstanceRow(one));
  if (all === undefined) return null;
  const rest = all.filter((row) => !leaving.some(({ node, id }) => node === row.node && id === row.id));
  const { isFiltered } = live.freshness.value;
  if (rest.length === 0 && !staysRegistered) {
    return <Warning claim={words.last(service)} isFiltered={isFiltered} />;
  }
  return leaving.some(serves) && !rest.some(serves) ? (
    <Warning claim={words.lastHealthy(service)} isFiltered={isFiltered} />
  ) : null;
}

function Warning({
  claim,
  isFiltered,
}: {
  readonly claim: string;
  readonly isFiltered: boolean;
}): JSX.Element {
  const { partial } = useText(text);
  const isPartial = useMayBeFiltered(isFiltered);
  return (
    <p class="page-alert is-critical">
      {claim}
      {isPartial ? (
        <>
          <br />
          {partial}
        </>
      ) : null}
    </p>
  );
}

/** Names the services that run on no other node. */
export function OnlyOnNodeWarning({ node }: { readonly node: string }): JSX.Element | null {
  const words = useText(text);
  const live = useLive(services);
  const names = (live.value.value ?? [])
    .filter(({ Nodes }) => Nodes.length > 0 && Nodes.every((name) => name === node))
    .map(({ Name }) => Name);
  return names.length === 0 ? null : (
    <Warning claim={words.onlyHere(names.join(", "))} isFiltered={live.freshness.value.isFiltered} />
  );
}

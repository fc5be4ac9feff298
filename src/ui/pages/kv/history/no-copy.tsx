/** Warns before a deletion if the history will keep no copy, or has no room for it. */
import type { JSX } from "preact";
import { problemOf } from "../../../../client/http/problem.ts";
import { kvHistoryLimits } from "../../../../client/kv/history-rules.ts";
import type { KvPair } from "../../../../client/kv/kv.ts";
import type { AgentApi } from "../../../data/live.ts";
import { versionsOf } from "../../../data/sources/key-history.ts";
import { findOverflow, type Overflow } from "../../../model/kv/deletion.ts";
import { keepsValues } from "../../../model/kv/history.ts";
import { useText, useUi } from "../../../parts/ui.ts";
import { messages, renderCount } from "../../../text/language.ts";
import { renderSize } from "../../../text/size.ts";

const text = messages({
  en: {
    none: (count: number): string =>
      count === 1 ? "The history keeps no copy of this value." : "The history keeps no copy of these values.",
    some: (count: string, total: string) => `The history keeps no copy of ${count} of these ${total} values.`,
    unknown: "The history keeps no copy of these values, unless an operator has asked for it.",
    tooLarge: (size: string, limit: string) =>
      `The history cannot hold these values: they need ${size}, and its limit is ${limit}. Export them first.`,
    mayBeTooLarge: (size: string) =>
      `The history may not hold all of these values, which need ${size}. Export them first.`,
  },
  zh: {
    none: (count: number): string =>
      count === 1 ? "历史记录不会保留此值的副本。" : "历史记录不会保留这些值的副本。",
    some: (count: string, total: string) => `这 ${total} 个值中，有 ${count} 个不会在历史记录中保留副本。`,
    unknown: "除非运维人员已开启保留，否则历史记录不会保留这些值的副本。",
    tooLarge: (size: string, limit: string) =>
      `历史记录无法容纳这些值：它们需要 ${size}，而上限为 ${limit}。请先导出。`,
    mayBeTooLarge: (size: string) => `这些值需要 ${size}，历史记录可能无法全部容纳。请先导出。`,
  },
});

export interface CopyRisk {
  readonly count: number;
  /** Values that no rule keeps; undefined if the token cannot tell. */
  readonly unkeptCount: number | undefined;
  readonly overflow?: Overflow | undefined;
}

/** Any reader learns how one key is recorded. The rules for the others, and the limits, need `operator:read`. */
export async function readCopyRisk(agent: AgentApi, pairs: readonly KvPair[]): Promise<CopyRisk> {
  const [count, first] = [pairs.length, pairs[0]?.Key];
  if (first === undefined) return { count, unkeptCount: 0 };
  const recording = (await orUnknown(versionsOf(first).read(agent, {})))?.value.recording;
  if (recording === "unsupported" || recording === "mixed-cluster") return { count, unkeptCount: count };

  const limits = await orUnknown(kvHistoryLimits(agent));
  const overflow = findOverflow(pairs, limits);
  if (count === 1 && recording !== undefined) {
    return { count, unkeptCount: Number(recording !== "on"), overflow };
  }
  return {
    count,
    unkeptCount: limits && pairs.filter(({ Key }) => !keepsValues(limits.Rules, Key)).length,
    overflow,
  };
}

function orUnknown<T>(read: Promise<T>): Promise<T | undefined> {
  return read.catch((error: unknown) => {
    if (problemOf(error) === undefined) throw error;
    return undefined;
  });
}

export function NoCopy({ risk }: { readonly risk: CopyRisk | undefined }): JSX.Element | null {
  const words = useText(text);
  const language = useUi().language.value;
  if (risk === undefined) return null;

  const { count, unkeptCount, overflow } = risk;
  const warnings = [];
  if (unkeptCount === undefined) warnings.push(words.unknown);
  else if (unkeptCount === count && count > 0) warnings.push(words.none(count));
  else if (unkeptCount > 0) {
    warnings.push(words.some(renderCount(unkeptCount, language), renderCount(count, language)));
  }
  if (overflow !== undefined) {
    const [size, limit] = [renderSize(overflow.bytes, language), renderSize(overflow.bytesMax, language)];
    warnings.push(overflow.isCertain ? words.tooLarge(size, limit) : words.mayBeTooLarge(size));
  }
  return warnings.length === 0 ? null : <p class="page-alert">{warnings.join(" ")}</p>;
}

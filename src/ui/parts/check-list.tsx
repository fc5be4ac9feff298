/** Health checks with their output, failing ones first. */
import type { ComponentChildren, JSX } from "preact";
import type { Check } from "../../client/catalog/rows.ts";
import { splitHoldNotice, type HoldNotice } from "../../domain/hold-notice.ts";
import { failureOfCheck } from "../model/health/faults.ts";
import { compareChecks, healthOfCheck } from "../model/health/health.ts";
import { splitLinks } from "../model/web-links.ts";
import { renderMoment } from "../text/age.ts";
import { messages } from "../text/language.ts";
import { Since } from "./age.tsx";
import { Advice } from "./faults.tsx";
import { StatusBadge } from "./status-badge.tsx";
import { useText, useUi } from "./ui.ts";
import { usePageStyle } from "./page-style.ts";
import checksStyle from "../style/checks.css" with { type: "text" };

const text = messages({
  en: {
    none: "No health checks.",
    every: (interval: string) => `every ${interval}`,
    silent: "No output.",
    details: "Details",
    held: (until: string, penalty: number) => `Flapping: held until ${until}, penalty ${penalty}`,
  },
  zh: {
    none: "没有健康检查。",
    every: (interval: string) => `每 ${interval}`,
    silent: "没有输出。",
    details: "详情",
    held: (until: string, penalty: number) => `状态抖动：保持至 ${until}，惩罚值 ${penalty}`,
  },
});

/** Link to the service or node that owns a check. */
export interface CheckOwner {
  readonly name: string;
  readonly href: string;
}

/** Renders a collapsible box per check. Passing checks start collapsed, with the start of their output in sight. */
export function CheckList({
  checks,
  aside,
  ownerOf,
}: {
  readonly checks: readonly Check[];
  /** Extra content for the summary line. It must not contain links, because a click there toggles the box. */
  readonly aside?: (check: Check) => ComponentChildren;
  /** Returns the check's owner, if it has a page. */
  readonly ownerOf?: (check: Check) => CheckOwner | undefined;
}): JSX.Element {
  useCheckStyle();
  const words = useText(text);
  if (checks.length === 0) return <p class="panel">{words.none}</p>;
  return (
    <ul class="checks">
      {checks.toSorted(compareChecks).map((check) => (
        <li key={`${check.Node} ${check.CheckID}`}>
          <CheckBox check={check} aside={aside?.(check)} owner={ownerOf?.(check)} />
        </li>
      ))}
    </ul>
  );
}

function CheckBox({
  check,
  aside,
  owner,
}: {
  readonly check: Check;
  readonly aside: ComponentChildren;
  readonly owner: CheckOwner | undefined;
}): JSX.Element {
  const words = useText(text);
  const { Name, CheckID, Type, Interval, Notes, LastTransition } = check;
  const { notice, rest: Output } = splitHoldNotice(check.Output);
  const state = healthOfCheck(check);

  return (
    <details class={`check check-${state}`} open={state !== "passing"}>
      <summary>
        <StatusBadge state={state} />
        <span class="check-name">{Name === "" ? CheckID : Name}</span>
        {aside}
        <HoldTag notice={notice} />
        {owner === undefined ? null : <span class="check-owner">{owner.name}</span>}
        <span class="quiet">
          {[Type, Interval === "" ? "" : words.every(Interval), targetOf(check)]
            .filter((fact) => fact !== "")
            .join(" · ")}
        </span>
        <span class="quiet">
          <Since at={LastTransition} />
        </span>
        {state === "passing" ? <span class="check-toggle">{words.details}</span> : null}
        {Output === "" || state !== "passing" ? null : (
          <span class="state-gist check-gist">{Output.slice(0, gistLengthMax)}</span>
        )}
      </summary>
      {owner === undefined ? null : (
        <p>
          <a href={owner.href}>{owner.name}</a>
        </p>
      )}
      {Notes === "" ? null : <CheckNotes notes={Notes} />}
      {Output === "" ? <p class="quiet">{words.silent}</p> : <OutputBox output={Output} />}
      {state === "passing" ? null : <Advice health={state} failure={failureOfCheck(check)} />}
    </details>
  );
}

/** Shows the hold of a flapping check. */
export function HoldTag({ notice }: { readonly notice: HoldNotice | undefined }): JSX.Element | null {
  const words = useText(text);
  const { nowMs, language } = useUi();
  if (notice === undefined) return null;
  const until = renderMoment(notice.untilMs, { nowMs: nowMs.peek(), language: language.value });
  return <span class="tag">{words.held(until, notice.penalty)}</span>;
}

const gistLengthMax = 240;

/** Notes often name a runbook, so their web addresses are links. */
function CheckNotes({ notes }: { readonly notes: string }): JSX.Element {
  return (
    <p class="quiet check-notes">
      {splitLinks(notes).map(({ text: part, isLink }, at) =>
        isLink ? (
          <a key={at} href={part} target="_blank" rel="noreferrer">
            {part}
          </a>
        ) : (
          part
        ),
      )}
    </p>
  );
}

/** Scrollable, so it must be focusable for keyboard users. */
function OutputBox({ output }: { readonly output: string }): JSX.Element {
  return (
    <pre class="output" tabIndex={0}>
      {output}
    </pre>
  );
}

/** Returns the check's target from its definition, if the catalog has it. */
function targetOf({ Definition }: Check): string {
  const targets = ["HTTP", "TCP", "UDP", "GRPC"].map((name) => Definition[name]);
  return targets.find((target): target is string => typeof target === "string" && target !== "") ?? "";
}

/** A second importer of the stylesheet would make it a chunk of its own, which costs a request. */
export function useCheckStyle(): void {
  usePageStyle(checksStyle);
}

/** Detail page for a resource that may be deleted while it is open. */
import type { ComponentChildren, JSX } from "preact";
import type { Live } from "../../data/live.ts";
import { Loaded } from "../loaded.tsx";
import { PageTitle } from "../page-title.tsx";

export function RowPage<Row>({
  live,
  name,
  missing,
  state,
  tools,
  children,
}: {
  readonly live: Live<Row>;
  readonly name: string;
  /** Message for a missing or deleted resource. */
  readonly missing: string;
  /** Status shown next to the name. */
  readonly state?: ComponentChildren;
  /** Actions on the resource. */
  readonly tools: ComponentChildren;
  readonly children: (row: Row) => ComponentChildren;
}): JSX.Element {
  const isKnown = live.value.value !== undefined;
  const isGone = live.freshness.value.problem?.kind === "missing";

  return (
    <>
      <PageTitle title={name}>
        {state}
        <span class="gap" />
        {isKnown && !isGone ? tools : null}
      </PageTitle>

      <Loaded live={live} missing={missing} keepsDeleted>
        {children}
      </Loaded>
    </>
  );
}

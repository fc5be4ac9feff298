/** The one place that says that something does not exist. It tells "absent", "hidden" and "unknown" apart. */
import { createContext, type ComponentChildren, type JSX } from "preact";
import { useContext } from "preact/hooks";
import type { Live, Need } from "../data/live.ts";
import { messages } from "../text/language.ts";
import { useLazyModule } from "./lazy.ts";
import type { HiddenProps } from "./missing-rule-advice.tsx";
import { useText, useUi } from "./ui.ts";

export const text = messages({
  en: {
    unknown: "The current state is unknown.",
    requires: (resources: readonly string[]) =>
      `Seeing all of it requires ${resources.join(":read and ")}:read.`,
  },
  zh: {
    unknown: "当前状态未知。",
    requires: (resources: readonly string[]) => `查看全部内容需要 ${resources.join(":read 和 ")}:read 权限。`,
  },
});

/** The source that the enclosing `Loaded` shows. */
export const ShownSource = createContext<Live<unknown> | undefined>(undefined);

export interface AbsentProps {
  /** Replaces the permissions of the source. */
  readonly needs?: readonly Need[] | undefined;
  /** True for one object, false for the rows of a list. */
  readonly isObject?: boolean;
  /** States the absence. */
  readonly children: ComponentChildren;
}

const loadAdvice = async (): Promise<typeof import("./missing-rule-advice.tsx")> =>
  import("./missing-rule-advice.tsx");

/** Renders `children` only if the enclosing source proves them true. */
export function Absent({ needs, isObject = false, children }: AbsentProps): JSX.Element {
  const words = useText(text);
  const { aclsEnabled } = useUi().config;
  const live = useContext(ShownSource);
  if (live === undefined) return <>{children}</>;

  const { problem, isFiltered } = live.freshness.value;
  const kind = problem?.kind;
  // Without a leader, reads still succeed.
  const isRead = live.value.value !== undefined && (kind === undefined || kind === "leaderless");
  if (!isRead && kind !== "missing") return <p data-state="unknown">{words.unknown}</p>;
  if (!aclsEnabled) return <>{children}</>;

  const needed = needs ?? live.needs ?? [];
  return (
    <Checked
      key={JSON.stringify([needed, isFiltered])}
      {...{ needs: needed, isObject, isFiltered }}
      requires={words.requires}
    >
      {children}
    </Checked>
  );
}

function Checked(props: HiddenProps): JSX.Element {
  const part = useLazyModule(loadAdvice);
  return part === undefined ? <p aria-busy="true" /> : <part.AbsentOrHidden {...props} />;
}

/** Loads the targets of a dialog. */
import { useEffect, useState } from "preact/hooks";
import type { AgentApi } from "../../data/live.ts";
import { useProblemText } from "../loaded.tsx";
import { useUi } from "../ui.ts";

/** Calls `load` once, also if the token changes. A failure closes the dialog, and appears as a toast. */
export function usePlan<Plan>(
  load: (agent: AgentApi, signal: AbortSignal) => Promise<Plan>,
): Plan | undefined {
  const { dialogs, live, notices } = useUi();
  const problemText = useProblemText();
  const [plan, setPlan] = useState<Plan>();

  useEffect(() => {
    const mounted = new AbortController();
    load(live.agent, mounted.signal).then(setPlan, (error: unknown) => {
      if (mounted.signal.aborted) return;
      dialogs.close();
      notices.fail(problemText(error));
    });
    return () => mounted.abort();
  }, []);
  return plan;
}

/** Loads what a dialog acts on. */
import { useEffect, useState } from "preact/hooks";
import type { AgentApi } from "../../data/live.ts";
import { useServerErrorText } from "../../parts/rows/use-disabled-reason.ts";
import { useUi } from "../../parts/ui.ts";

export interface Plan<Value> {
  /** Undefined while it loads, and after a failure. */
  readonly value: Value | undefined;
  readonly error: string;
}

/** Loads once for each `input`, which is compared by identity. Live data and a new token do not change the result. */
export function usePlan<Input, Value>(
  input: Input,
  load: (agent: AgentApi, input: Input) => Promise<Value>,
): Plan<Value> {
  const { live } = useUi();
  const errorText = useServerErrorText();
  const [plan, setPlan] = useState<Plan<Value> & { readonly input: Input }>();

  useEffect(() => {
    let isWanted = true;
    load(live.agent, input).then(
      (value) => isWanted && setPlan({ input, value, error: "" }),
      (thrown: unknown) => isWanted && setPlan({ input, value: undefined, error: errorText(thrown) }),
    );
    return () => void (isWanted = false);
  }, [input]);

  return plan !== undefined && plan.input === input ? plan : { value: undefined, error: "" };
}

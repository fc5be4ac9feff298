/** Confirmation dialog for deregistering an instance. Explains if it would reappear. Loaded lazily. */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { agentDeregisterService } from "../../../client/agent/agent.ts";
import { problemOf } from "../../../client/http/problem.ts";
import { explainService, removeService } from "../../../client/catalog/removal.ts";
import type { InstanceRow } from "../../model/health/instances.ts";
import { needsAgent, reregistrationOf, type Reregistration } from "../../model/removal.ts";
import { ConfirmDialog } from "../../parts/confirm.tsx";
import { useIsOwnNode } from "../../parts/hooks/use-target.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { text } from "./removal-text.ts";

export function Removal({
  row: { node, id },
  service,
  onClose,
}: {
  readonly row: InstanceRow;
  readonly service: string;
  readonly onClose: () => void;
}): JSX.Element {
  const words = useText(text);
  const { live, notices, router } = useUi();
  const isOwn = useIsOwnNode(node);
  const told = useReregistration(node, id);
  const back = told === "unknowable" && isOwn ? "agent" : told;
  const remove = async (): Promise<void> => {
    const isSticky = back !== undefined && needsAgent(back);
    // Deregistering from the local agent needs no operator permissions.
    if (isOwn && isSticky) await agentDeregisterService(live.agent, id);
    else await removeService(live.agent, { node, serviceId: id, isSticky });
    notices.notify(words.removed(id));
    router.go({ page: "service", service });
  };
  return (
    <ConfirmDialog
      title={words.removeTitle(id)}
      act={words.removeNow}
      isDangerous
      isPossible={back !== undefined && back !== "server"}
      onAct={remove}
      onClose={onClose}
    >
      <p>{back === undefined ? words.polling : words[back]}</p>
    </ConfirmDialog>
  );
}

/** Queries if the instance would be re-registered; undefined until the agent responds. */
function useReregistration(node: string, serviceId: string): Reregistration | undefined {
  const { agent } = useUi().live;
  const [back, setBack] = useState<Reregistration>();
  useEffect(() => {
    const over = new AbortController();
    explainService(agent, { node, serviceId }, { signal: over.signal }).then(
      (explanation) => setBack(reregistrationOf(explanation)),
      (error: unknown) => {
        if (over.signal.aborted) return;
        // Ignores request errors, since the deregistration itself reports them.
        if (problemOf(error) === undefined) throw error;
        setBack("unknowable");
      },
    );
    return () => over.abort();
  }, [agent, node, serviceId]);
  return back;
}

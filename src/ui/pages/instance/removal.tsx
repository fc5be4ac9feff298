/** Confirmation dialog for deregistering instances. Explains if they would reappear, and what else they affect. */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { agentDeregisterService } from "../../../client/agent/agent.ts";
import { explainService, removeService } from "../../../client/catalog/removal.ts";
import { toInstance, type Instance } from "../../../client/catalog/rows.ts";
import { read } from "../../../client/http/indexed-read.ts";
import { problemOf } from "../../../client/http/problem.ts";
import { listOf } from "../../../client/json/reader.ts";
import { apiRoute } from "../../../client/http/route.ts";
import type { AgentApi } from "../../data/live.ts";
import { thisAgent } from "../../data/sources/agent.ts";
import { countValues } from "../../model/count-values.ts";
import type { InstanceRow } from "../../model/health/instances.ts";
import { needsAgent, reregistrationOf, sidecarsOf, type Reregistration } from "../../model/removal.ts";
import { ConfirmDialog } from "../../parts/confirm.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { LastInstanceWarning } from "../../parts/health/last-instance.tsx";
import { text } from "./removal-text.ts";

/** One registration to remove. */
interface Step {
  readonly node: string;
  readonly serviceId: string;
  readonly isSidecar: boolean;
  readonly back: Reregistration;
}

export function Removal({
  rows,
  service,
  onClose,
}: {
  readonly rows: readonly InstanceRow[];
  readonly service: string;
  readonly onClose: () => void;
}): JSX.Element {
  const words = useText(text);
  const { live, notices, router } = useUi();
  const ownNode = useLive(thisAgent).value.value?.Config.NodeName.toLowerCase();
  const [withSidecars, setWithSidecars] = useState(true);

  const isOwn = ({ node }: Step): boolean => node.toLowerCase() === ownNode;
  const steps = useSteps(service, rows)?.map((step): Step =>
    step.back === "unknowable" && isOwn(step) ? { ...step, back: "agent" } : step,
  );
  const sidecars = steps?.filter(({ isSidecar }) => isSidecar) ?? [];
  const kinds = countValues(steps?.flatMap(({ isSidecar, back }) => (isSidecar ? [] : back)) ?? []);
  const subject = rows.length === 1 ? (rows[0]?.id ?? "") : words.instances(rows.length);

  const remove = async (): Promise<void> => {
    for (const step of steps ?? []) {
      if (withSidecars || !step.isSidecar) await deregister(live.agent, step, isOwn(step));
    }
    notices.notify(words.removed(subject));
    router.go({ page: "service", service });
  };

  return (
    <ConfirmDialog
      title={words.removeTitle(subject)}
      act={words.removeNow}
      isDangerous
      isPossible={steps !== undefined && !kinds.has("server")}
      onAct={remove}
      onClose={onClose}
    >
      {rows.length === 1 ? null : <p class="banner mono">{namesOf(rows.map(({ id }) => id))}</p>}
      {steps === undefined ? <p>{words.checking}</p> : null}
      {[...kinds].map(([back, count]) => (
        <p key={back}>
          {rows.length === 1 ? null : <strong>{words.each(count)} </strong>}
          {words[back]}
        </p>
      ))}
      {sidecars.length === 0 ? null : (
        <label class="choice">
          <input
            type="checkbox"
            checked={withSidecars}
            onChange={({ currentTarget }) => setWithSidecars(currentTarget.checked)}
          />
          {words.sidecars(namesOf(sidecars.map(({ serviceId }) => serviceId)))}
        </label>
      )}
      {withSidecars ? null : <p class="page-alert">{words.sidecarsStay}</p>}
      <LastInstanceWarning service={service} leaving={rows} />
    </ConfirmDialog>
  );
}

const namesMax = 8;

function namesOf(names: readonly string[]): string {
  return names.slice(0, namesMax).join(", ") + (names.length > namesMax ? ", …" : "");
}

async function deregister(agent: AgentApi, { node, serviceId, back }: Step, isOwn: boolean): Promise<void> {
  const isSticky = needsAgent(back);
  // Deregistering from the local agent needs no operator permissions.
  if (!isOwn || !isSticky) return removeService(agent, { node, serviceId, isSticky });
  await agentDeregisterService(agent, serviceId).catch((error: unknown) => {
    // An earlier attempt may have removed it.
    if (problemOf(error)?.kind !== "missing") throw error;
  });
}

/** Plans the removal once; undefined until the agent responds. */
function useSteps(service: string, rows: readonly InstanceRow[]): readonly Step[] | undefined {
  const { agent } = useUi().live;
  const [steps, setSteps] = useState<readonly Step[]>();
  useEffect(() => {
    const over = new AbortController();
    const instances = rows.map(({ instance }) => instance);
    plan(agent, { service, instances }, over.signal).then(setSteps, (error: unknown) => {
      if (!over.signal.aborted) throw error;
    });
    return () => over.abort();
  }, [agent, service]);
  return steps;
}

/** Puts each sidecar before its instance, so that no request reaches a proxy without a service. */
async function plan(
  agent: AgentApi,
  { service, instances }: { readonly service: string; readonly instances: readonly Instance[] },
  signal: AbortSignal,
): Promise<readonly Step[]> {
  // Ignores request errors, since the deregistration itself reports them.
  const orNothing = (error: unknown): undefined => {
    if (signal.aborted || problemOf(error) === undefined) throw error;
  };
  const endpoints = await read(agent, apiRoute("GET /v1/health/connect/{service}", { service }), {
    signal,
    to: listOf(toInstance),
  }).catch(orNothing);
  const steps: Step[] = [];
  for (const instance of instances) {
    for (const one of [...sidecarsOf(instance, endpoints?.value ?? []), instance]) {
      const key = { node: one.Node.Node, serviceId: one.Service.ID };
      const explanation = await explainService(agent, key, { signal }).catch(orNothing);
      steps.push({ ...key, isSidecar: one !== instance, back: reregistrationOf(explanation) });
    }
  }
  return steps;
}

/** Toggles an instance's maintenance mode, which only its own agent can do. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { agentMaintenance } from "../../../client/agent/agent.ts";
import { cliCommand } from "../../model/commands.ts";
import { isGossipCheck, healthOfCheck } from "../../model/health/health.ts";
import type { InstanceRow } from "../../model/health/instances.ts";
import { CommandLine } from "../../parts/command-line.tsx";
import { ConfirmDialog } from "../../parts/confirm.tsx";
import { useIsOwnNode } from "../../parts/hooks/use-target.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { text } from "./maintenance-text.ts";
import { lazy } from "../../parts/lazy.ts";
import { useProblemText } from "../../parts/loaded.tsx";

const LastInstanceWarning = lazy(
  async () => (await import("../../parts/health/last-instance.tsx")).LastInstanceWarning,
);

/** Renders nothing for instances that have no agent. */
export function Maintenance({
  row,
  canDrain,
}: {
  readonly row: InstanceRow;
  /** True if a drain replaces the command that starts maintenance on another agent. */
  readonly canDrain: boolean;
}): JSX.Element | null {
  const words = useText(text);
  const { live, notices } = useUi();
  const [isOpen, setOpen] = useState(false);
  const { id, node, instance } = row;
  const isOwn = useIsOwnNode(node);
  const problemText = useProblemText();

  if (!instance.Checks.some(isGossipCheck)) return null;
  const isOn = instance.Checks.some(
    (check) => check.ServiceID !== "" && healthOfCheck(check) === "maintenance",
  );
  if (!isOwn) return canDrain && !isOn ? null : <RemoteCommand row={row} isOn={isOn} />;

  const resume = (): void => {
    agentMaintenance(live.agent, { enable: false, serviceId: id }).then(
      () => notices.notify(words.resumed(id)),
      (error: unknown) => notices.fail(problemText(error)),
    );
  };

  return (
    <>
      <button type="button" data-keys="m" onClick={isOn ? resume : () => setOpen(true)}>
        {isOn ? words.resume : words.maintain}
      </button>
      {isOpen ? <MaintenanceDialog row={row} onClose={() => setOpen(false)} /> : null}
    </>
  );
}

function MaintenanceDialog({
  row,
  onClose,
}: {
  readonly row: InstanceRow;
  readonly onClose: () => void;
}): JSX.Element {
  const words = useText(text);
  const { live, notices } = useUi();
  const { id } = row;
  const [reason, setReason] = useState("");

  const start = async (): Promise<void> => {
    await agentMaintenance(live.agent, { enable: true, reason, serviceId: id });
    notices.notify(words.maintained(id));
  };

  return (
    <ConfirmDialog title={words.maintainTitle(id)} act={words.maintainNow} onAct={start} onClose={onClose}>
      <p>{words.maintainWhat}</p>
      <LastInstanceWarning service={row.instance.Service.Service} leaving={[row]} staysRegistered />
      <label class="field">
        {words.reason}
        <input value={reason} onInput={(event) => setReason(event.currentTarget.value)} />
      </label>
    </ConfirmDialog>
  );
}

interface CommandProps {
  readonly row: InstanceRow;
  readonly isOn: boolean;
}

/** Shows the CLI command to run on the instance's node, if that has an agent. */
export function MaintenanceCommand({ row, isOn }: CommandProps): JSX.Element | null {
  const words = useText(text);
  const command = cliCommand(
    {
      origin: "http://127.0.0.1:8500",
      datacenter: "",
      namespace: useUi().router.namespace,
      hasTokens: false,
    },
    "maint",
    [isOn ? "-disable" : "-enable", `-service=${row.id}`],
  );
  return row.instance.Checks.some(isGossipCheck) ? (
    <>
      <p>{words.maintainElsewhere(row.node)}</p>
      <CommandLine command={command} />
    </>
  ) : null;
}

function RemoteCommand({ row, isOn }: CommandProps): JSX.Element {
  const words = useText(text);
  return (
    <details class="menu">
      <summary class="quiet-button">{isOn ? words.resume : words.maintain}</summary>
      <div class="menu-body">
        <MaintenanceCommand row={row} isOn={isOn} />
      </div>
    </details>
  );
}

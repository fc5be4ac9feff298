/** Toggles an instance's maintenance mode, which only its own agent can do. */
import type { JSX } from "preact";
import { cliCommand } from "../../model/commands.ts";
import { isGossipCheck, healthOfCheck } from "../../model/health/health.ts";
import type { InstanceRow } from "../../model/health/instances.ts";
import { CommandLine } from "../../parts/command-line.tsx";
import { useIsOwnNode } from "../../parts/hooks/use-target.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { text } from "./maintenance-text.ts";
import { lazy } from "../../parts/lazy.ts";

const MaintenanceButton = lazy(async () => (await import("./maintenance-button.tsx")).MaintenanceButton);

/** Renders nothing for instances that have no agent. */
export function Maintenance({
  row,
  canDrain,
}: {
  readonly row: InstanceRow;
  /** True if a drain replaces the command that starts maintenance on another agent. */
  readonly canDrain: boolean;
}): JSX.Element | null {
  const { node, instance } = row;
  const isOwn = useIsOwnNode(node);

  if (!instance.Checks.some(isGossipCheck)) return null;
  const isOn = instance.Checks.some(
    (check) => check.ServiceID !== "" && healthOfCheck(check) === "maintenance",
  );
  if (!isOwn) return canDrain && !isOn ? null : <RemoteCommand row={row} isOn={isOn} />;

  return <MaintenanceButton row={row} isOn={isOn} />;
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

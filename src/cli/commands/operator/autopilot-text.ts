/** Renders autopilot state as text, in Consul's layout. */
import * as wireOperatorState from "../../../wire/structs/operator-state.ts";
import { text, mapOf, maybe, type Read } from "../../../client/json/reader.ts";
import type { JsonRecord } from "../../../client/json/shape.ts";
import { readerOf } from "../../../client/json/derive.ts";

const toServer = readerOf(wireOperatorState.AutopilotServer, { LastContact: text, StableSince: false });
const toUpgrade = readerOf(wireOperatorState.AutopilotUpgrade);
const toState = readerOf(wireOperatorState.AutopilotState, {
  Servers: mapOf(toServer),
  Upgrade: maybe(toUpgrade),
});

function sortedEntries<T>(map: Readonly<Record<string, T>>): readonly (readonly [string, T])[] {
  return Object.entries(map).toSorted(([a], [b]) => (a < b ? -1 : 1));
}

function indented(indent: number, values: readonly string[]): readonly string[] {
  return values.map((value) => " ".repeat(indent) + value);
}

/** Renders a titled list, or nothing if it is empty. */
function listUnlessEmpty(title: string, indent: number, values: readonly string[]): readonly string[] {
  if (values.length === 0) return [];
  return [" ".repeat(indent) + title, ...indented(indent + 3, values)];
}

function serverLines(server: Read<typeof toServer>): readonly string[] {
  const field = (label: string, value: string | number | boolean): string =>
    `      ${`${label}:`.padEnd(16)} ${value}`;
  const unlessEmpty = (label: string, value: string): readonly string[] =>
    value === "" ? [] : [field(label, value)];

  const meta = server.Meta;
  const keys = Object.keys(meta).sort();
  const metaLines = keys.map((key) => `         ${JSON.stringify(key)}: ${JSON.stringify(meta[key])}`);

  return [
    `   ${server.ID}`,
    field("Name", server.Name),
    field("Address", server.Address),
    field("Version", server.Version),
    field("Status", server.Status),
    field("Node Type", server.NodeType),
    field("Node Status", server.NodeStatus),
    field("Healthy", server.Healthy),
    field("Last Contact", server.LastContact),
    field("Last Term", server.LastTerm),
    field("Last Index", server.LastIndex),
    ...unlessEmpty("Redundancy Zone", server.RedundancyZone),
    ...unlessEmpty("Upgrade Version", server.UpgradeVersion),
    ...(server.ReadReplica ? [field("Read Replica", true)] : []),
    ...(keys.length === 0 ? [] : ["      Meta", ...metaLines]),
  ];
}

function zoneLines(name: string, zone: Read<typeof toState>["RedundancyZones"][string]): readonly string[] {
  return [
    `   ${name}:`,
    `      Failure Tolerance: ${zone.FailureTolerance}`,
    "      Voters:",
    ...indented(9, zone.Voters),
    "      Servers:",
    ...indented(9, zone.Servers),
  ];
}

const upgradeLists = [
  ["Target Version Voters:", "TargetVersionVoters"],
  ["Target Version Non-Voters:", "TargetVersionNonVoters"],
  ["Target Version ReadReplicas:", "TargetVersionReadReplicas"],
  ["Other Version Voters:", "OtherVersionVoters"],
  ["Other Version Non-Voters:", "OtherVersionNonVoters"],
  ["Other Version ReadReplicas:", "OtherVersionReadReplicas"],
] as const;

function upgradeLines(upgrade: Read<typeof toUpgrade>): readonly string[] {
  return [
    "Upgrade:",
    `   Status:         ${upgrade.Status}`,
    `   Target Version: ${upgrade.TargetVersion}`,
    ...upgradeLists.flatMap(([title, name]) => listUnlessEmpty(title, 3, upgrade[name])),
  ];
}

/** Renders the autopilot state response with a trailing newline. Throws `DecodeError`. */
export function renderAutopilotState(json: JsonRecord): string {
  const state = toState(json);
  const zones = state.RedundancyZones;
  const lines = [
    `Healthy:                      ${state.Healthy}`,
    `Failure Tolerance:            ${state.FailureTolerance}`,
    `Optimistic Failure Tolerance: ${state.OptimisticFailureTolerance}`,
    `Leader:                       ${state.Leader}`,
    "Voters:",
    ...indented(3, state.Voters),
    ...listUnlessEmpty("Read Replicas:", 0, state.ReadReplicas),
    ...(Object.keys(zones).length === 0 ? [] : ["Redundancy Zones:"]),
    ...sortedEntries(zones).flatMap(([name, zone]) => zoneLines(name, zone)),
    ...(state.Upgrade === undefined ? [] : upgradeLines(state.Upgrade)),
    ...listUnlessEmpty("Warnings:", 0, state.Warnings),
    "Servers:",
    ...sortedEntries(state.Servers).flatMap(([, server]) => serverLines(server)),
  ];
  return `${lines.join("\n")}\n`;
}

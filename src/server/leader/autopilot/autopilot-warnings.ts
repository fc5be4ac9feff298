/** Explains which roles autopilot cannot assign or keep. Pure. */
import type { AutopilotSettings } from "./autopilot-core.ts";
import { parseUpgradeVersion, type Candidate, type VoterSelection } from "./autopilot-voters.ts";

/** Returns one sentence for each problem; none for servers with equal data, and no replicas, zones or versions. */
export function roleWarnings({ candidates }: VoterSelection, settings: AutopilotSettings): string[] {
  const { redundancyZoneTag: zoneTag, upgradeVersionTag: versionTag } = settings;
  const migrates = versionTag !== "" && !settings.disableUpgradeMigration;
  const features = [
    ...(candidates.some(({ isReadReplica }) => isReadReplica) ? ["read replicas"] : []),
    ...(zoneTag === "" ? [] : ["redundancy zones"]),
    ...(migrates ? ["upgrade migration"] : []),
  ];

  const about = (applies: (server: Candidate) => boolean, text: string): string[] => {
    const names = candidates
      .filter((one) => one.nodeStatus === "alive" && applies(one))
      .map(({ name }) => name);
    return names.length === 0 ? [] : [`${text}: ${names.sort().join(", ")}`];
  };

  return [
    ...about(
      ({ keepsRoles, isReadReplica, isVoter }) =>
        features.length > 0 && !keepsRoles && (isVoter || !isReadReplica),
      `Servers that run Consul ignore ${features.join(", ")}, and promote every server while they lead`,
    ),
    ...about(
      ({ hasOtherData }) => hasOtherData,
      'Servers with other data than the leader are unhealthy and get no new vote (run "proconsul operator diagnose")',
    ),
    ...about(({ isReadReplica, isVoter }) => isReadReplica && isVoter, "Read replicas have a vote"),
    ...about(
      ({ isReadReplica, zone }) => zoneTag !== "" && !isReadReplica && zone === "",
      `Servers without the node metadata "${zoneTag}" vote outside any zone`,
    ),
    ...about(
      ({ upgradeVersion }) => migrates && parseUpgradeVersion(upgradeVersion) === undefined,
      `Servers without a valid version in the node metadata "${versionTag}" count as the oldest`,
    ),
  ];
}

/** Flags shared by the ACL commands. */
import { boolFlag, listFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, serverFlags, tenancyFlags } from "../../client-flags.ts";
import { formatFlag } from "../../output/format.ts";

export const connectionFlags = { ...clientFlags, ...serverFlags, ...tenancyFlags } as const;

/** Output flags. */
export const printFlags = {
  format: formatFlag,
  meta: boolFlag("Also show the Raft indexes and the content hash."),
} as const;

const repeated = "May be given several times.";

export const policyFlags = {
  "policy-id": listFlag(`ID of a policy, or a unique prefix. ${repeated}`),
  "policy-name": listFlag(`Name of a policy. ${repeated}`),
} as const;

export const roleFlags = {
  "role-id": listFlag(`ID of a role, or a unique prefix. ${repeated}`),
  "role-name": listFlag(`Name of a role. ${repeated}`),
} as const;

export const identityFlags = {
  "service-identity": listFlag(
    `Service identity to attach, as NAME or NAME:DATACENTER1,DATACENTER2. ${repeated}`,
  ),
  "node-identity": listFlag(`Node identity to attach, as NAME:DATACENTER. ${repeated}`),
} as const;

/**
 * Labels of the tokens that `cluster init` and `cluster join` create. They identify stored tokens, so they never
 * change.
 */

export type TokenPurpose = "Agent" | "DNS";

export interface MachineLabel {
  readonly purpose: TokenPurpose;
  readonly node: string;
  readonly isEphemeral: boolean;
}

interface Labels {
  readonly Name: string;
  readonly Description: string;
}

const nameOf = (purpose: TokenPurpose, node: string): string => `${purpose.toLowerCase()}-${node}`;

/** `cluster init` has no invitation. */
export function machineLabels(
  purpose: TokenPurpose,
  node: string,
  invitation?: { readonly ID: string; readonly Ephemeral: boolean },
): Labels {
  const owner =
    invitation === undefined
      ? node
      : `node ${node}, from ${invitation.Ephemeral ? "ephemeral " : ""}invitation ${invitation.ID}`;
  return { Name: nameOf(purpose, node), Description: `${purpose} token of ${owner}` };
}

const pattern =
  /^(Agent|DNS) token of (?:([\w-]+)|node ([\w-]+), from (ephemeral )?invitation [\da-f]{12})$/u;

export function parseMachineLabels({ Name, Description }: Labels): MachineLabel | undefined {
  const match = pattern.exec(Description);
  if (match === null) return undefined;
  const [purpose, node] = [match[1] as TokenPurpose, match[2] ?? match[3] ?? ""];
  return Name === nameOf(purpose, node) ? { purpose, node, isEphemeral: match[4] !== undefined } : undefined;
}

/** Writers of peerings. Their routes act in the serving agent's datacenter, and have no check-and-set. */
import {
  deletePeering,
  establishPeering,
  generatePeeringToken,
} from "../../client/peering/peering-writes.ts";
import { readPeering, type PeeringRow } from "../../client/peering/peerings.ts";
import { ifPresent, RefusedWrite, type Identity, type WriteAgent, type Writer } from "../writes/writer.ts";

/** The ID is "" for a peering to create. */
export type PeeringTarget = Pick<PeeringRow, "Name" | "ID">;

const identify = ({ Name }: PeeringTarget): Identity => ({ name: Name, reach: "agent", namespace: null });

/** Returns the holder of the target's name, if any. Rejects unless it is what the operator saw. */
async function reread(agent: WriteAgent, { Name, ID }: PeeringTarget): Promise<PeeringRow | undefined> {
  const current = (await ifPresent(readPeering(agent, Name)))?.value;
  if (ID === "") {
    if (current !== undefined) throw new RefusedWrite("taken");
    return undefined;
  }

  if (current === undefined || current.State === "DELETING") throw new RefusedWrite("gone");
  if (current.ID !== ID) throw new RefusedWrite("changed");
  return current;
}

/** Takes the servers' external addresses, and returns the token. */
export const peeringToken: Writer<PeeringTarget, readonly string[], string> = {
  identify,
  async write(agent, target, addresses) {
    await reread(agent, target);
    return generatePeeringToken(agent, { name: target.Name, addresses });
  },
};

/** Takes the peer's token. */
export const peeringEstablishment: Writer<PeeringTarget, string> = {
  identify,
  async write(agent, target, token) {
    // The route replaces the metadata.
    const current = await reread(agent, target);
    await establishPeering(agent, { name: target.Name, token, meta: current?.Meta ?? {} });
  },
};

export const peeringDeletion: Writer<PeeringTarget> = {
  identify,
  async write(agent, target) {
    await reread(agent, target);
    await deletePeering(agent, target.Name);
  },
};

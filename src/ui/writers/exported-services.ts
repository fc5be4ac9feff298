/** Writers of one export, by check-and-set on the `exported-services` entry. */
import { changeEntry } from "../../client/mesh/entry-change.ts";
import {
  exportsEntryKey,
  exportsTo,
  withExport,
  withoutExport,
} from "../../client/mesh/exported-services.ts";
import { RefusedWrite, type Identity, type Writer } from "../writes/writer.ts";

export interface ServiceExport {
  readonly peer: string;
  /** Qualified name, such as `web` or `team/web`. */
  readonly service: string;
}

/** One entry holds the exports of all namespaces. */
const identify = ({ service, peer }: ServiceExport): Identity => ({
  name: `${service} → ${peer}`,
  reach: "datacenter",
  namespace: null,
});

export const exportCreation: Writer<ServiceExport> = {
  identify,
  write: (agent, { peer, service }) =>
    changeEntry(agent, exportsEntryKey, (entry) => {
      if (exportsTo(entry ?? {}, peer).includes(service)) throw new RefusedWrite("taken");
      return withExport(entry, peer, service);
    }),
};

export const exportDeletion: Writer<ServiceExport> = {
  identify,
  write: (agent, { peer, service }) =>
    changeEntry(agent, exportsEntryKey, (entry) => {
      if (!exportsTo(entry ?? {}, peer).includes(service)) throw new RefusedWrite("gone");
      return withoutExport(entry, peer, service);
    }),
};

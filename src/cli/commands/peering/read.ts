/** `peering read`, `peering exported-services` and `peering list`. */
import { call } from "../../../client/http/api.ts";
import { StatusError } from "../../../client/http/errors.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import { text, anyValue } from "../../../client/json/reader.ts";
import { toPeering, type PeeringRow } from "../../../client/peering/peerings.ts";
import { toList, toRecord, type JsonRecord } from "../../../client/json/shape.ts";
import { clientFlags, connect, partitionFlag } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail } from "../../command.ts";
import { inlineFields } from "../../output/inline-fields.ts";
import { goTimeText } from "../acl/text.ts";
import { invalidFormat, requiredFlag, peerNameFlag } from "./flags.ts";
import { formatFlag, isJsonWanted } from "../../output/format.ts";
import * as wirePeerings from "../../../wire/api/peerings.ts";
import { pickOf } from "../../../client/json/derive.ts";

const toName = pickOf(wirePeerings.PeeringResponse, { Name: true });
/** Keeps times as text, with their zone and precision. */
const toDetails = pickOf(wirePeerings.PeeringResponse, {
  Partition: text,
  DeletedAt: text,
  StreamStatus: { LastHeartbeat: text, LastSend: text, LastReceive: text },
});

export const peeringReadCommand = defineCommand({
  usage: "peering read [options] -name <peer name>",
  writes: "nothing",
  about: `Shows a peering and the status of its stream.

    $ {program} peering read -name west`,
  flags: { ...clientFlags, ...partitionFlag, name: peerNameFlag, format: formatFlag },
  run: async (context) => {
    const name = requiredFlag(context.flags, "name");
    const isJson = isJsonWanted(context.flags, invalidFormat);
    const found = await requirePeering(await connect(context), name);
    context.out(isJson ? JSON.stringify(found) : describe(inlineFields(context, found)));
    return 0;
  },
});

export const peeringExportedServicesCommand = defineCommand({
  usage: "peering exported-services [options] -name <peer name>",
  writes: "nothing",
  about: `Lists the services that have been sent to a peer, one per line.

    $ {program} peering exported-services -name west`,
  flags: { ...clientFlags, ...partitionFlag, name: peerNameFlag, format: formatFlag },
  run: async (context) => {
    const name = requiredFlag(context.flags, "name");
    const isJson = isJsonWanted(context.flags, invalidFormat);
    const services = toPeering(await requirePeering(await connect(context), name)).StreamStatus
      .ExportedServices;
    if (isJson) context.out(JSON.stringify(services));
    else for (const service of services) context.out(context.inline(service));
    return 0;
  },
});

async function requirePeering(client: HttpClient, name: string): Promise<JsonRecord> {
  const found = await orFail(find(client, name), (reason) => `Error reading peering: ${reason}`);
  if (found === undefined) throw new CommandFailure(`No peering with name ${name} found.`);
  return found;
}

async function find(client: HttpClient, name: string): Promise<JsonRecord | undefined> {
  try {
    return toRecord(await call(client, "GET /v1/peering/{name}", { name, to: anyValue }));
  } catch (error) {
    if (error instanceof StatusError && error.status === 404) return undefined;
    throw error;
  }
}

/** Renders a peering, with a trailing newline. */
function describe(record: JsonRecord): string {
  const row = toPeering(record);
  const { Meta, StreamStatus: stream, PeerServerAddresses: addresses } = row;
  const { Partition: partition, DeletedAt, StreamStatus: times } = toDetails(record);
  const timeOf = (name: keyof typeof times): string => goTimeText(times[name]) || "<nil>";
  const deletedAt = DeletedAt.replace(/\.\d+/u, "");
  const meta = Object.entries(Meta).map(([key, value]) => `    ${key}=${value}`);

  const lines = [
    `Name:         ${row.Name}`,
    `ID:           ${row.ID}`,
    ...(partition === "" ? [] : [`Partition:    ${partition}`]),
    ...(deletedAt === "" ? [] : [`DeletedAt:    ${deletedAt}`]),
    `State:        ${row.State}`,
    ...(meta.length === 0 ? [] : ["Meta:", ...meta.toSorted()]),
    "",
    `Peer ID:               ${row.PeerID}`,
    `Peer Server Name:      ${row.PeerServerName}`,
    `Peer CA Pems:          ${row.PeerCAPems.length}`,
    ...(addresses.length === 0
      ? [""]
      : ["Peer Server Addresses:", ...addresses.map((address) => `    ${address}`)]),
    `Imported Services: ${stream.ImportedServices.length}`,
    `Exported Services: ${stream.ExportedServices.length}`,
    "",
    `Last Heartbeat:    ${timeOf("LastHeartbeat")}`,
    `Last Send:         ${timeOf("LastSend")}`,
    `Last Receive:      ${timeOf("LastReceive")}`,
    ...(stream.LastError === "" ? [] : [`Last Error:        ${stream.LastError}`]),
    "",
    `Create Index: ${row.CreateIndex}`,
    `Modify Index: ${row.ModifyIndex}`,
    "",
  ];
  return lines.join("\n");
}

export const peeringListCommand = defineCommand({
  usage: "peering list [options]",
  writes: "nothing",
  about: `Lists the peerings.

    $ {program} peering list`,
  flags: { ...clientFlags, ...partitionFlag, format: formatFlag },
  run: async (context) => {
    const isJson = isJsonWanted(context.flags, invalidFormat);
    const client = await connect(context);
    const found = await orFail(
      call(client, "GET /v1/peerings", { to: anyValue }),
      (reason) => `Error listing peerings: ${reason}`,
    );
    const records = toList(found)
      .map((one) => toRecord(one))
      .toSorted((a, b) => (toName(a).Name < toName(b).Name ? -1 : 1));
    if (isJson) context.out(JSON.stringify(records));
    else if (records.length === 0) context.out("There are no peering connections.");
    else context.table([header, ...records.map((one) => rowOf(toPeering(one)))]);
    return 0;
  },
});

const header = ["Name", "State", "Imported Svcs", "Exported Svcs", "Meta"];

function rowOf({ Name, State, StreamStatus, Meta }: PeeringRow): readonly string[] {
  const { ImportedServices, ExportedServices } = StreamStatus;
  const meta = Object.entries(Meta).map(([key, value]) => `${key}=${value}`);
  return [
    Name,
    State,
    String(ImportedServices.length),
    String(ExportedServices.length),
    meta.toSorted().join(","),
  ];
}

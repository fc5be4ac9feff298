import * as wireRemoval from "../../wire/joining/removal.ts";
import { call } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import { readerOf } from "../json/derive.ts";
import type { Read } from "../json/reader.ts";

const toRemoval = readerOf(wireRemoval.MachineRemoval);
export type Removal = Read<typeof toRemoval>;

export function removeMachine(client: HttpClient, node: string): Promise<Removal> {
  return call(client, "DELETE /v1/operator/machine/{node}", { node, to: toRemoval });
}

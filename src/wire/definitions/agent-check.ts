/** Health checks as Consul's Go client defines them: a subset of the catalog's definition, with no field omitted. */
import { list, map } from "../schema/collections.ts";
import { bareName, bool, durationText, int, str } from "../schema/scalars.ts";
import { field, struct } from "../schema/struct.ts";
import { raftIndex } from "../structs/common.ts";
import { emptyJson } from "./presence.ts";

const ApiCheckDefinition = struct("ApiCheckDefinition", {
  Interval: durationText,
  Timeout: durationText,
  DeregisterCriticalServiceAfter: durationText,
  HTTP: str,
  Header: map(list(str)),
  Method: str,
  Body: str,
  TLSServerName: str,
  TLSSkipVerify: bool,
  TCP: str,
  TCPUseTLS: bool,
  UDP: str,
  GRPC: str,
  OSService: str,
  GRPCUseTLS: bool,
});

export const ApiHealthCheck = struct("ApiHealthCheck", {
  Node: str,
  CheckID: str,
  Name: str,
  Status: str,
  Notes: str,
  Output: str,
  ServiceID: str,
  ServiceName: bareName,
  ServiceTags: list(str),
  Type: str,
  Namespace: field(str, emptyJson),
  Partition: field(str, emptyJson),
  ExposedPort: int,
  PeerName: field(str, emptyJson),
  Definition: ApiCheckDefinition,
  ...raftIndex,
});

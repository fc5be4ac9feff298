/**
 * Fields that Consul 1.16 sends in requests and that our structs omit on purpose. Decoding skips them without reporting
 * them as unknown. Source: Consul's agent/structs.
 */
export const unusedFields: ReadonlySet<string> = new Set([
  // QueryOptions
  "AllowNotModifiedResponse",
  // QuerySource and Node
  "NodePartition",
  "Partition",
  // Intention
  "DefaultAddr",
  "DefaultPort",
  // DCSpecificRequest, as embedded in OperatorUsageRequest and AssignServiceManualVIPsRequest
  "NodeMetaFilters",
  "PeerName",
  "Source",
  // Our checksum of a Raft message, which the transport has verified
  "CRC",
]);

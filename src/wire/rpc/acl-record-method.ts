/** RPC for recording token usage. A Proconsul extension. */
import { AclRecordRequest, AclRecordResponse } from "../structs/acl-recording.ts";
import { local } from "./method.ts";

export const aclRecord = local("ACL.Record", AclRecordRequest, AclRecordResponse);

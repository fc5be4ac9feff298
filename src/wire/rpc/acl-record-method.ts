/** RPC for recording token usage. A Proconsul extension. */
import { AclRecordRequest, AclRecordResponse } from "../structs/acl-recording.ts";
import { atMostOnce, local } from "./method.ts";

export const aclRecord = atMostOnce(local("ACL.Record", AclRecordRequest, AclRecordResponse));

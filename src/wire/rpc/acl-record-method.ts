/** RPC for recording token usage. A Proconsul extension. */
import { AclRecordRequest, AclRecordResponse } from "../structs/acl-recording.ts";
import { local } from "./method.ts";
import { aclWrite } from "../acl/row-checks.ts";

export const aclRecord = local("ACL.Record", {
  request: AclRecordRequest,
  reply: AclRecordResponse,
  access: { checks: aclWrite },
  tenancy: "cluster",
  ignoresNamespace: true,
  isIdempotent: false,
});

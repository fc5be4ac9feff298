/** Endpoints that explain ACL decisions and record token usage. A Proconsul extension. */
import { list } from "../schema/collections.ts";
import { bool, str } from "../schema/scalars.ts";
import { struct } from "../schema/struct.ts";
import { AclExplanation } from "../structs/acl-explanation.ts";
import { AclRecording } from "../structs/acl-recording.ts";
import { recordingDetails } from "./details/acl.ts";
import { keylessArea, duration, flag, nothing, text, integerParameter } from "./operation.ts";
import { consistency, datacenter } from "./parameters.ts";

/** An access check: either a permission and a name, or a method and a path. */
export const AclExplainRequest = struct("ACLExplainQuestion", {
  Right: str,
  Name: str,
  Prefix: bool,
  Method: str,
  Path: str,
  /** Defaults to the `ns` in `Path`, and then to the token's namespace. */
  TargetNamespace: str,
});

const about = {
  accessor: text(
    "Accessor ID of the token to explain; requires `acl:read`. Defaults to the request's token.",
  ),
  ...datacenter,
  ...consistency,
} as const;

export const aclExplainApi = keylessArea(
  "ACL explanations",
  "Explains why a request is allowed or denied. A Proconsul extension; see [ACL rules](../secure/acl.md#troubleshoot-permission-denied-errors).",
  {
    "/v1/acl/explain": {
      GET: {
        summary: "Reports whether a token has a permission, which rule decides, and which rule is missing.",
        permissions: [],
        tenancy: "namespace",
        query: {
          right: text("Permission to check, such as `key:write` or `operator:read`."),
          name: text(
            "Resource name; all names if omitted. With `path`: the name in the body, such as a service.",
          ),
          prefix: flag("Treats `name` as a prefix."),
          method: text("HTTP method of a request to check, instead of `right`."),
          "target-ns": text("Namespace of the resource, if it is not the token's."),
          path: text("Path of the request to check, such as `/v1/kv/app/x`."),
          ...about,
        },
        response: AclExplanation,
        example: "curl 'localhost:8500/v1/acl/explain?method=PUT&path=/v1/kv/app/x'",
      },
      POST: {
        summary: "Explains up to 64 permission checks for one token.",
        permissions: [],
        tenancy: "namespace",
        query: about,
        body: list(AclExplainRequest),
        response: list(AclExplanation),
      },
    },
  },
);

export const aclRecordApi = keylessArea(
  "ACL recording",
  "Records the permissions that a token uses. A Proconsul extension; see [ACL rules](../secure/acl.md#generate-a-policy-from-recorded-requests).",
  {
    "/v1/acl/record/{accessor}": {
      GET: {
        summary: "Returns the recorded ACL checks and the minimal rules that cover them.",
        details: recordingDetails,
        permissions: ["acl:write"],
        tenancy: "namespace",
        query: {
          join: integerParameter(
            "Number of related names that merge into one rule; `0` disables merging. The default is 10.",
          ),
        },
        response: AclRecording,
      },
      PUT: {
        summary: "Starts recording a token's ACL checks, discarding any earlier recording.",
        permissions: ["acl:write"],
        tenancy: "namespace",
        query: { for: duration("Recording duration, at most `168h`. The default is `1h`.") },
        response: nothing,
      },
      DELETE: {
        summary: "Stops and discards a recording.",
        permissions: ["acl:write"],
        tenancy: "namespace",
        response: nothing,
      },
    },
  },
);

/** Explains why a token is allowed or denied an operation. Proconsul extension. */
import * as wireAclExplanation from "../../wire/structs/acl-explanation.ts";
import { call } from "../http/api.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import { listOf, maybe, type Read } from "../json/reader.ts";
import { readerOf } from "../json/derive.ts";

/** ACL resource types, such as `key`. */
export { resources } from "../../wire/acl/permission.ts";

/** A permission or an HTTP request to explain. Applies to the caller's token unless `accessor` is set. */
export type AclExplainQuery = (
  | { readonly kind: "right"; readonly right: string; readonly name: string; readonly isPrefix: boolean }
  /** `name`: the resource named in the body, if the path has none. */
  | { readonly kind: "request"; readonly method: string; readonly path: string; readonly name?: string }
) & { readonly accessor: string | undefined; readonly targetNamespace?: string | undefined };

/** `PolicyID` is empty for the synthetic policy of an identity. */
const toNamedRule = readerOf(wireAclExplanation.AclNamedRule);

/** `Allowed`: `yes`, `no`, or `partly` for filtered lists. */
const toVerdict = readerOf(wireAclExplanation.AclVerdict, {
  /** `undefined` if no rule matches and the default policy decides. */
  DecidedBy: maybe(toNamedRule),
});
export type AclVerdict = Read<typeof toVerdict>;

const toExplanation = readerOf(wireAclExplanation.AclExplanation, {
  Rights: listOf(toVerdict),
  Asked: false,
});
export type AclExplanation = Read<typeof toExplanation>;

export function explainAcl(
  client: HttpClient,
  request: AclExplainQuery,
  options: ReadOptions = {},
): Promise<AclExplanation> {
  const requested =
    request.kind === "request"
      ? { method: request.method, path: request.path, name: request.name }
      : { right: request.right, name: request.name, prefix: request.isPrefix };
  const query = { ...requested, accessor: request.accessor, "target-ns": request.targetNamespace };
  return call(client, "GET /v1/acl/explain", { ...options, query, to: toExplanation });
}

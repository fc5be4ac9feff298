/** Explains why a token is allowed or denied an operation. Proconsul extension. */
import { call } from "../http/api.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import { flag, listOf, maybe, objectOf, text, type Read } from "../json/reader.ts";

/** ACL resource types, such as `key`. */
export { resources } from "../../wire/acl/permission.ts";

/** A permission or an HTTP request to explain. Applies to the caller's token unless `accessor` is set. */
export type AclExplainQuery = (
  | { readonly kind: "right"; readonly right: string; readonly name: string; readonly isPrefix: boolean }
  /** `name`: the resource named in the body, if the path has none. */
  | { readonly kind: "request"; readonly method: string; readonly path: string; readonly name?: string }
) & { readonly accessor: string | undefined; readonly targetNamespace?: string | undefined };

/** `PolicyID` is empty for the synthetic policy of an identity. */
const toNamedRule = objectOf({ Rule: text, PolicyID: text, PolicyName: text });

/** `Allowed`: `yes`, `no`, or `partly` for filtered lists. */
const toVerdict = objectOf({
  Right: text,
  Name: text,
  Names: text,
  Allowed: text,
  /** `undefined` if no rule matches and the default policy decides. */
  DecidedBy: maybe(toNamedRule),
  MissingRules: text,
  BeyondNamespace: flag,
  InTheWay: listOf(toNamedRule),
});
export type AclVerdict = Read<typeof toVerdict>;

const toExplanation = objectOf({
  AccessorID: text,
  Allowed: text,
  DefaultPolicy: text,
  Rights: listOf(toVerdict),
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

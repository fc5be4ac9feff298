/** Sends a transaction to the namespaces that its operations name. One without a name is in the request's. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode, originalText } from "../../domain/errors/match.ts";
import { anyNamespace, defaultNamespace, namespaceNameProblem } from "../../domain/namespaces.ts";
import type { RpcMethod } from "../../wire/rpc/method.ts";
import { DefaultNamer } from "../../wire/schema/namespaced.ts";
import { namesNamespaces, withoutNamespaces, type TxnOperations } from "../../wire/txn/structs.ts";
import { HttpError, type RoutedRequest } from "../types.ts";
import { selectNamespace } from "./tenancy.ts";

const unsupportedText = `${codes.crossNamespaceUnsupported.text} ${codes.olderServer.text}`;

interface TxnCall<Q, R> {
  /** The methods for one namespace and for several. */
  readonly within: RpcMethod<Q, R>;
  readonly across: RpcMethod<Q, R>;
  readonly args: Q;
  readonly signal?: AbortSignal;
}

/** Rejects with `HttpError` 400 for a bad name, 501 for older servers. */
export function callTxn<Q extends TxnOperations, R>(request: RoutedRequest, call: TxnCall<Q, R>): Promise<R> {
  return namesNamespaces(call.args)
    ? callNamed(request, call)
    : request.context.rpc.call(call.within, call.args, call.signal);
}

async function callNamed<Q extends TxnOperations, R>(
  request: RoutedRequest,
  { within, across, args, signal }: TxnCall<Q, R>,
): Promise<R> {
  const callWithin = (namespace: string | undefined): Promise<R> =>
    selectNamespace(request, namespace).context.rpc.call(within, withoutNamespaces(args), signal);
  const names = namespacesOf(request, args);
  if (names.length === 1) return callWithin(names[0]);
  const named = names.filter((name) => name !== "");
  request.auditNamespaces(named);
  try {
    const { rpc, slicer } = request.context;
    return await slicer.run(new DefaultNamer().name(across.reply, await rpc.call(across, args, signal)));
  } catch (error) {
    if (hasCode(error, codes.crossNamespaceUnsupported)) {
      throw new HttpError(codes.crossNamespaceUnsupported.status, originalText(error));
    }
    if (!hasCode(error, codes.unknownMethod)) throw error;
    // A client that spells out `default` in only some operations also works with older servers.
    if (named.length === 1 && named[0] === defaultNamespace) return callWithin(defaultNamespace);
    throw new HttpError(501, `${unsupportedText}: one does not`);
  }
}

/** Lists the distinct names, with "" for the token's namespace. Nodes belong to none. */
function namespacesOf(request: RoutedRequest, { Ops }: TxnOperations): readonly string[] {
  const names = new Set(
    (Ops ?? []).flatMap(({ Namespace, Node }) => Namespace ?? (Node === null ? request.namespace : [])),
  );
  for (const name of names) {
    const problem = name === anyNamespace ? codes.wildcardRefused.text : name && namespaceNameProblem(name);
    if (problem) throw new HttpError(400, problem);
  }
  return [...names].sort();
}

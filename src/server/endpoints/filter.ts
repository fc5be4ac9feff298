/** Compiles the `Filter` of a read. `AclFilter` applies it, to readable rows only. */
import type { RowFilter } from "../../acl/visible.ts";
import type { Codec } from "../../wire/schema/codec.ts";
import { compileRequestFilter, compileSinglePassFilter } from "../../wire/filter/request-filter.ts";
import type { Caller, ServerContext } from "../context.ts";

interface Filtering {
  readonly server: Pick<ServerContext, "clock">;
  readonly caller: Caller;
}

/** Compiles a request's filter for one pass over its reply. Throws `RpcError` for a faulty or too costly one. */
export function rowFilter<T>(
  { server: { clock }, caller }: Filtering,
  { Filter: text }: { readonly Filter: string },
  codec: Codec<T>,
): RowFilter<T> {
  if (text === "") return undefined;
  const { tokenNamespace } = caller.authorizer;
  const test = compileSinglePassFilter(text, codec, { clock, tokenNamespace });
  return Object.assign(test, { text: `${tokenNamespace} ${text}` });
}

/** Like `rowFilter`, for a blocking query that filters again at each wake-up. */
export function repeatedRowFilter<T>(
  { server: { clock }, caller }: Filtering,
  { Filter: text }: { readonly Filter: string },
  codec: Codec<T>,
): RowFilter<T> {
  return text === ""
    ? undefined
    : compileRequestFilter(text, codec, { clock, tokenNamespace: caller.authorizer.tokenNamespace });
}

import type { Consul } from "../../../src/sdk/client.ts";
import type { Row } from "../rows.ts";

interface Given {
  /** Calls the client agent of dc1, with the target as its default scope. */
  readonly consul: Consul;
  /** URL of that agent. */
  readonly agent: string;
  readonly token: string;
  readonly name: string;
  /** The seed's result. */
  readonly id: string;
}

export type LibraryRow = Row & {
  /** `TYPE.METHOD`, optionally followed by words that name the variant. */
  readonly writer: string;
} & (
    | { readonly run: (given: Given) => Promise<unknown> }
    | {
        /** Gets a handle, such as a lock, and returns the write whose changes are compared. */
        readonly prepare: (given: Given) => Promise<() => Promise<unknown>>;
      }
  );

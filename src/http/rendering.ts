/** Renders each shared result once, under the agent's retention budget. */
import type { Retention } from "../lib/retention/retention.ts";
import { ListPieces } from "./list-pieces.ts";

const utf8 = new TextEncoder();

export class Renderings {
  readonly retention: Retention;
  readonly pieces: ListPieces;

  constructor(retention: Retention) {
    this.retention = retention;
    this.pieces = new ListPieces(retention);
  }

  /** Returns the bytes of `render()`, once for each `shared` value and `variant`. */
  bytesOf(shared: object, variant: string, render: () => string): Uint8Array {
    return this.retention.derive(shared, variant, () => utf8.encode(render()));
  }
}

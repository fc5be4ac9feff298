/** Full-screen output that is redrawn in place. No terminal mode outlasts a frame, so an exit needs no cleanup. */
import { escapeInline } from "../../lib/text/characters.ts";
import type { CliHost } from "../host.ts";

const home = "\u001B[H";
const eraseLine = "\u001B[2K";
const eraseBelow = "\u001B[J";
/** Without wrapping, the terminal cuts long lines itself, whatever the width of their characters. */
const wrapOff = "\u001B[?7l";
const wrapOn = "\u001B[?7h";
/** Assumed for a terminal that reports no size. */
const defaultHeight = 24;

export class Screen {
  readonly #host: Pick<CliHost, "stdout" | "screenHeight">;
  #isDrawn = false;

  constructor(host: Pick<CliHost, "stdout" | "screenHeight">) {
    this.#host = host;
  }

  /** Replaces the previous frame with the lines that fit, and escapes their control characters. */
  draw(lines: readonly string[]): void {
    const height = this.#host.screenHeight() ?? 0;
    // The cursor rests in the last row.
    const count = (height > 1 ? height : defaultHeight) - 1;
    // A cut line shows its last character in the last column, so that is a space.
    const body = lines.slice(0, count).map((line) => `${eraseLine}${escapeInline(line)} \n`);
    // Moves the earlier output into the scrollback, instead of overwriting it.
    const scroll = this.#isDrawn ? "" : "\n".repeat(count);
    this.#isDrawn = true;
    const frame = `${scroll}${home}${wrapOff}${body.join("")}${wrapOn}${eraseBelow}`;
    this.#host.stdout.write(new TextEncoder().encode(frame));
  }
}

import { expect, test } from "bun:test";
import { lineOfProblem } from "./error-line.ts";

test.each([1, 7_002, 49_998])(
  "bisects a long file to line %d, also past beginnings with a syntax error",
  (bad) => {
    const lines = Array.from({ length: 50_000 }, (_, at) =>
      at + 1 === bad ? "bad" : at % 3 === 1 ? "a =" : "1",
    );
    let checks = 0;
    const check = (text: string): string | undefined => {
      checks += 1;
      if (text.endsWith("=")) return "At 1:1: unexpected end";
      return text.includes("bad") ? "it is wrong" : undefined;
    };

    expect(lineOfProblem(lines.join("\n"), "it is wrong", check)).toBe(bad);
    expect(checks).toBeLessThan(40);
  },
);

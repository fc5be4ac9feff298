import { expect, test } from "bun:test";
import { pause } from "../../lib/async/pause.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { dialFirst } from "./dial-first.ts";

/** An address is the duration of its dial, or "dead". */
test.each([
  { addresses: ["100", "1"], events: ["100 before 1"] },
  { addresses: ["dead", "1", "2"], events: ["dead fails", "1 before 2,dead"] },
  { addresses: ["3000", "1", "2"], events: ["1 before 2,3000", "3000 closes"] },
  { addresses: ["3000", "dead"], events: ["dead fails", "3000 before dead"] },
  { addresses: ["dead"], events: ["dead fails", "none"] },
  { addresses: [], events: ["none"] },
])("dialing $addresses", async ({ addresses, events }) => {
  const clock = new ManualClock();
  const seen: string[] = [];
  void dialFirst(addresses, {
    clock,
    open: async (address) => {
      if (address === "dead") throw new Error("connection refused");
      await pause(clock, Number(address));
      return { close: () => void seen.push(`${address} closes`) };
    },
    onFailure: (address) => void seen.push(`${address} fails`),
  }).then((first) =>
    seen.push(first === undefined ? "none" : `${first.address} before ${first.others.join()}`),
  );
  await clock.pass(4_000);
  expect(seen).toEqual([...events]);
});

import { expect, setDefaultTimeout, test } from "bun:test";
import { runSeedsUntil } from "../../../../test/support/seed.ts";
import { losses, runLossSeed } from "./run.ts";

setDefaultTimeout(600_000);

test.each([
  ["peers-sole", ["alarm: writes saved"]],
  ["peers-sole-idle", ["all writes readable"]],
  ["peers-several", ["alarm"]],
  ["peers-salvaged", ["alarm: writes saved"]],
  ["plan", ["alarm: servers stopped"]],
  ["salvage-one", ["all writes readable"]],
  ["salvage-all", ["all writes readable", "tokens rise after an interruption"]],
  ["emptied-majority", ["alarm: writes saved", "tokens rise after an interruption"]],
])("the loss %s keeps the rules, and shows %j", (name, wanted) => {
  runSeedsUntil(wanted, (turn) => {
    const seed = turn * losses.length + losses.findIndex((one) => one.name === name);
    const { failure, events } = runLossSeed(seed);
    expect(failure, `seed ${seed}`).toBeUndefined();
    return events;
  });
});

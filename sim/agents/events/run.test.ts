import { expect, test } from "bun:test";
import { testSeed } from "../../../test/support/seed.ts";
import { timeoutMs } from "../testing/suites.ts";
import { plannedEvents } from "./events.ts";
import { runEvent } from "./run.ts";

test.each(Object.entries(plannedEvents))(
  "only the named outcomes change through %s",
  (_name, event) => expect(runEvent(event, testSeed)).toEqual([]),
  timeoutMs,
);

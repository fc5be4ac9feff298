/** Preloaded into an agent: sets its clocks back by the milliseconds in a file, so that it can record a past. */
import { readFileSync } from "node:fs";

const path = process.env["CLOCK_LAG_FILE"] ?? "";
const lagMs = (): number => Number(readFileSync(path, "utf8"));

const now = Date.now;
Date.now = () => now() - lagMs();

// The cluster time, with which changes are stamped, advances with the monotonic clock.
const firstLagMs = lagMs();
const elapsed = performance.now.bind(performance);
performance.now = () => elapsed() + firstLagMs - lagMs();

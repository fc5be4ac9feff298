/** Preloaded into an agent: sets its wall clock back by the milliseconds in a file, so that it can record a past. */
import { readFileSync } from "node:fs";

const path = process.env["CLOCK_LAG_FILE"] ?? "";
const now = Date.now;
Date.now = () => now() - Number(readFileSync(path, "utf8"));

/** The command line, which `main.ts` describes. */
import { parseArgs } from "node:util";
import { program } from "../../tools/harness/program.ts";
import { roundOptions } from "../support/rounds.ts";

export const { values: options } = parseArgs({
  options: {
    program: { type: "string", default: program },
    peer: { type: "string" },
    before: { type: "string" },
    only: { type: "string", default: "" },
    rounds: roundOptions.rounds,
    rows: { type: "string", default: "2000" },
    hidden: { type: "boolean", default: false },
    servers: { type: "string" },
    via: { type: "string" },
    plain: { type: "boolean", default: false },
    lone: { type: "string", default: "10" },
    agents: { type: "string", default: "6" },
    changes: { type: "string", default: "20" },
    "warm-up": { type: "string", default: "6" },
    pause: { type: "string", default: "500" },
    idle: { type: "string", default: "5" },
    quiet: { type: "string" },
    "stand-ins": { type: "string", default: "2000" },
    arrivals: { type: "string", default: "100" },
    lockstep: { type: "boolean", default: false },
    seconds: { type: "string", default: "120" },
  },
});
if (![undefined, "leader", "follower"].includes(options.via))
  throw new Error("--via must be leader or follower");

/** Restarts an agent that lacks its runtime settings. Runs on import, so that the first process loads nothing else. */
import { restartWithRuntimeSettings } from "../runtime/host/runtime-settings.ts";

restartWithRuntimeSettings(process.argv.slice(2));

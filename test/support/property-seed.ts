/** Gives property tests the same inputs in every run. `npm run fuzz` tries others. Preloaded by `bunfig.toml`. */
import { configureGlobal } from "fast-check";

configureGlobal({ seed: 1 });

/** Stand-in sites on a bad day, for the page of `sites ui`. */
import { StandInSites } from "../../src/client/sites/testing/stand-in-sites.ts";

const cities = {
  eu: ["ams", "lon", "fra", "par", "mad", "waw", "sto", "mil"],
  us: ["nyc", "sfo", "chi", "dal", "sea", "mia"],
  apac: ["sin", "tyo", "syd", "hkg", "bom", "sel"],
};
const keys = { "config/checkout/limits.json": "{}", "config/search/replicas": "3" };

/** Returns 200 sites: 9 need attention, 1 can be read only in part, and 3 have drift below `config/`. */
export function sampleSites(): StandInSites {
  const world = new StandInSites();
  for (let number = 1; number <= 10; number += 1) {
    for (const [region, names] of Object.entries(cities)) {
      const labels = { region, tier: number === 1 ? "core" : "edge" };
      const backupAtMs = Date.now() - 25 * 60_000;
      for (const name of names)
        world.add(`${name}${number}`, { labels, keys, wave: Math.min(number, 3), backupAtMs });
    }
  }
  world.get("syd4").fault = "frozen";
  world.get("mad7").leader = "";
  Object.assign(world.get("fra1"), { criticalChecks: 12, warningChecks: 3 });
  world.get("nyc3").criticalChecks = 1;
  world.get("bom2").certificateSeconds = -60;
  world.get("lon2").servers = { "lon2-1": true, "lon2-2": true, "lon2-3": false };
  world.get("sea5").mirrors = { config: { State: "following", Lag: "4m" } };
  world.get("tyo1").certificateSeconds = 3 * 86_400;
  world.get("waw6").backupAtMs = Date.now() - 86_400_000;
  world.get("chi9").denied = /autopilot/u;
  world.get("mia8").product = "consul";
  for (const name of ["fra1", "par3"]) world.get(name).keys = { ...keys, "config/search/replicas": "1" };
  world.get("sin6").keys = { "config/search/replicas": "3", "config/debug": "true" };
  return world;
}

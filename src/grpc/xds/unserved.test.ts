import { expect, test } from "bun:test";
import { silentLog } from "../../lib/log.ts";
import { UnservedProxyLog } from "./unserved.ts";

test("logs a reason once per proxy until the proxy is served", () => {
  const output: string[] = [];
  const error = (_: string, about: object = {}): void => void output.push(Object.values(about).join(": "));
  const unserved = new UnservedProxyLog({ ...silentLog, error });
  unserved.refused("web", "no right");
  unserved.refused("web", "no right");
  unserved.refused("db", "no right");
  unserved.refused("web", "nobody knows it");
  unserved.served("web");
  unserved.refused("web", "nobody knows it");
  expect(output).toEqual(["web: no right", "db: no right", "web: nobody knows it", "web: nobody knows it"]);
});

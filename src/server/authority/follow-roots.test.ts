import { expect, test } from "bun:test";
import { proposeCa } from "../../fsm/mesh/ca-commands.ts";
import { silentLog } from "../../lib/log.ts";
import { StateStore } from "../../state/store/store.ts";
import { CaRoot } from "../../wire/structs/connect-ca.ts";
import { InstantConsensus } from "../testing/kit.ts";
import { followRoots } from "./follow-roots.ts";
import { readCaRoots } from "../../state/mesh/ca.ts";
import { stateMachine } from "../../fsm/state-machine.ts";

test("reports each new root with its commit, also the first, until it is disposed of", async () => {
  const store = new StateStore();
  const consensus = new InstantConsensus(stateMachine(store));
  const setRoot = (RootCert: string): Promise<unknown> => {
    const Roots = [CaRoot.make({ ID: "r", Active: true, RootCert })];
    return proposeCa(consensus, { Op: "set-roots", Index: readCaRoots(store).index, Roots });
  };
  const seen: (readonly string[])[] = [];
  const following = followRoots({ store, log: silentLog }, (certificates) => seen.push(certificates));
  for (const certificate of ["a", "a", "b"]) await setRoot(certificate);
  following[Symbol.dispose]();
  await setRoot("c");
  expect(seen).toEqual([[], ["a"], ["b"]]);
});

import { expect, test } from "bun:test";
import * as codes from "../domain/errors/codes.ts";
import { silentLog } from "../lib/log.ts";
import { settled } from "../lib/testing/manual-clock.ts";
import { rejection } from "../lib/testing/rejection.ts";
import { relayedError, RpcAbandonedError } from "../wire/rpc/error-text.ts";
import type { Rpc, UpdateSequence } from "../wire/rpc/method.ts";
import { catalogRegister } from "../wire/rpc/methods.ts";
import { testAgent } from "./testing/kit.ts";
import { UpdateSequencer, type UpdateSequencerDeps } from "./update-sequencer.ts";

const superseded = relayedError(codes.supersededUpdate.text);
const abandoned = new RpcAbandonedError({ mayHaveArrived: true });
const senderId = (n: number): string => String(n).padStart(36, "0");

/** The disk and servers of an agent, across its runs. The test answers each call. */
class Host {
  stored: string | undefined;
  readonly calls: {
    readonly reject: (error: Error) => void;
    readonly sequence: UpdateSequence | undefined;
  }[] = [];
  #idCount = 0;

  async start(changed: Partial<UpdateSequencerDeps> = {}): Promise<() => Promise<unknown>> {
    const rpc: Rpc = {
      call: ({ sequence }) => {
        const call = { ...Promise.withResolvers<never>(), sequence };
        this.calls.push(call);
        return call.promise;
      },
    };
    const sequencer = await UpdateSequencer.open({
      rpc,
      log: silentLog,
      uuid: () => senderId((this.#idCount += 1)),
      file: { read: async () => this.stored, write: async (text) => void (this.stored = text) },
      isSupported: () => true,
      ...changed,
    });
    return () => sequencer.call(catalogRegister, catalogRegister.request.zero);
  }

  async fail(at: number, error: Error): Promise<void> {
    this.calls[at]?.reject(error);
    await settled();
  }

  /** Lists the calls as sender, run and number. */
  get sent(): readonly (string | undefined)[] {
    return this.calls.map(({ sequence: one }) => one && `${Number(one.Sender)}.${one.Run}.${one.Number}`);
  }
}

test("an update after an abandoned one has a higher number, and so has the next run", async () => {
  const host = new Host();
  const send = await host.start();
  const first = rejection(send());
  await host.fail(0, abandoned);
  expect(await first).toThrow(abandoned);
  void send();
  void (await host.start())();
  expect(host.sent).toEqual(["1.1.0", "1.1.1", "1.2.0"]);
});

test("repeats an update that was overtaken while its caller still waits", async () => {
  const host = new Host();
  const send = await host.start();
  void rejection(send());
  void send();
  await host.fail(0, abandoned);
  await host.fail(1, superseded);
  expect(host.sent).toEqual(["1.1.0", "1.1.0", "1.1.1"]);
});

test("an agent with an old copy of its data directory takes a new sender ID, once for each update", async () => {
  const host = Object.assign(new Host(), { stored: `${senderId(7)} 3` });
  const refused = rejection((await host.start())());
  await host.fail(0, superseded);
  await host.fail(1, superseded);
  expect(await refused).toThrow(superseded);
  void (await host.start())();
  expect(host.sent).toEqual(["7.4.0", "1.1.0", "1.2.0"]);
});

test("a damaged file, a failing disk and an older server do not stop updates", async () => {
  const host = Object.assign(new Host(), { stored: "\0\0\0" });
  const failing = (): Promise<never> => Promise.reject(new Error("EIO"));
  void (await host.start())();
  void (await host.start({ file: { read: failing, write: failing } }))();
  void (await host.start({ isSupported: () => false }))();
  expect(host.sent).toEqual(["1.1.0", "2.1.0", undefined]);
});

test("a run writes before it compares, so the previous one cannot change a compared row", async () => {
  const { agent, catalog } = testAgent();
  await agent.start();
  await agent.synced();
  const names = catalog.calls.map(({ name }) => name);
  expect(names).toEqual(["Catalog.Register", "Catalog.NodeServiceList", "Health.NodeChecks"]);
  await agent.stop();
});

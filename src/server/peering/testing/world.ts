/** Test fixture: peered in-memory clusters with a manual clock. */
import { expect } from "bun:test";
import { peeringWrite } from "../../../fsm/peering/peering-commands.ts";
import { propose } from "../../../fsm/propose.ts";
import { peeringState } from "../../../domain/peering-state.ts";
import { silentLog } from "../../../lib/log.ts";
import { ManualClock, settled } from "../../../lib/testing/manual-clock.ts";
import { noMetrics, type Metrics } from "../../../lib/metrics.ts";
import { hostPort } from "../../../lib/net.ts";
import type { GrpcStreamDialer, GrpcClientStream } from "../../../rpc/grpc/grpc-stream.ts";
import { Peering, PeeringWriteRequest, SecretsWriteRequest } from "../../../wire/peering/structs.ts";
import { RpcConnectionError } from "../../../wire/rpc/error-text.ts";
import { TestCluster } from "./kit.ts";
import { StreamTracker } from "../tracker.ts";
import { testContext } from "../../testing/kit.ts";
import { peeringWork, type PeeringWork } from "../peering-work.ts";
import { ensureHistoryId } from "../../leader/history-id.ts";

/** One direction of a stream. */
export class Pipe {
  readonly #waiting: Uint8Array[] = [];
  #end: { readonly error: Error | undefined } | undefined;
  #wake: () => void = () => undefined;

  push(message: Uint8Array): void {
    this.#waiting.push(message);
    this.#wake();
  }

  end(error?: Error): void {
    this.#end ??= { error };
    this.#wake();
  }

  async *read(): AsyncGenerator<Uint8Array> {
    for (;;) {
      const message = this.#waiting.shift();
      if (message !== undefined) yield message;
      else if (this.#end?.error !== undefined) throw this.#end.error;
      else if (this.#end !== undefined) return;
      else await new Promise<void>((resolve) => (this.#wake = resolve));
    }
  }
}

/** In-memory gRPC transport that routes by address. */
class MemoryLines implements GrpcStreamDialer {
  readonly listeners = new Map<string, PeeringWork>();
  /** Addresses in the order in which they were dialed. */
  readonly dialed: string[] = [];
  readonly #open = new Set<GrpcClientStream>();
  #frozen = new Set<GrpcClientStream>();

  open: GrpcStreamDialer["open"] = async ({ address }) => {
    const to = hostPort(address);
    this.dialed.push(to);
    const peerWork = this.listeners.get(to);
    if (peerWork === undefined) throw new RpcConnectionError("nobody is there", { mayHaveArrived: false });

    const [there, back] = [new Pipe(), new Pipe()];
    const line: GrpcClientStream = {
      messages: () => back.read(),
      send: async (message) => {
        if (!this.#frozen.has(line)) there.push(message);
      },
      finish: () => there.end(),
      close: () => {
        there.end();
        back.end(new RpcConnectionError("the connection ended", { mayHaveArrived: true }));
      },
    };
    this.#open.add(line);

    peerWork
      .accept({
        messages: () => there.read(),
        send: async (message) => back.push(message),
        ping: (onAck) => {
          if (!this.#frozen.has(line)) onAck();
        },
      })
      .then(() => back.end())
      .catch((error: Error) => back.end(error));
    return line;
  };

  /** Silences the dialers of the open streams. */
  freeze(): void {
    this.#frozen = new Set(this.#open);
  }

  hangUp(): void {
    for (const line of this.#open) line.close();
  }
}

export interface Side {
  readonly cluster: TestCluster;
  readonly tracker: StreamTracker;
  readonly work: PeeringWork;
}

export const secret = "11111111-0000-4000-8000-00000000000a";

/** West dials east, whose server has this address. */
export class World {
  readonly clock = new ManualClock();
  readonly lines = new MemoryLines();
  /** Values by name and labels. */
  readonly gauges = new Map<string, number>();
  readonly east: Side;
  readonly west: Side;

  private constructor(east: TestCluster, west: TestCluster) {
    this.east = this.#side(east);
    this.west = this.#side(west);
  }

  static async open(addresses: readonly string[]): Promise<World> {
    const world = new World(
      await TestCluster.open(),
      await TestCluster.open("99999999-2222-4333-8444-555555555555"),
    );
    const ofEast = Peering.make({ ID: "id-at-east", Name: "west", State: peeringState.pending });
    const { east, west } = world;
    const make = (how: Partial<SecretsWriteRequest>): SecretsWriteRequest =>
      SecretsWriteRequest.make({ PeerID: ofEast.ID, ...how });
    await write(east, ofEast, make({ GenerateToken: { EstablishmentSecret: "token" } }));
    const ExchangeSecret = { EstablishmentSecret: "token", PendingStreamSecret: secret };
    await write(east, ofEast, make({ ExchangeSecret }));
    await establish(west, addresses);
    return world;
  }

  /** Advances the clock and delivers pending messages. */
  async pass(ms: number): Promise<void> {
    await this.clock.pass(ms);
    for (let turn = 0; turn < 20; turn += 1) await settled();
  }

  get isPeered(): boolean {
    return [this.west.tracker.stateOf("id-at-west"), this.east.tracker.stateOf("id-at-east")].every(
      (state) => state?.isConnected === true,
    );
  }

  /** Another server of the same cluster. */
  another({ cluster }: Side): Side {
    return this.#side(cluster);
  }

  /** Another cluster with west's peering and secret. */
  async copy(addresses: readonly string[]): Promise<Side> {
    const copy = this.#side(await TestCluster.open("99999999-2222-4333-8444-555555555555"));
    await establish(copy, addresses);
    return copy;
  }

  get #metrics(): Metrics {
    const gauge: Metrics["gauge"] = (name, value, labels = []) => {
      const shown = labels.map((label) => `${label.name}=${label.value}`);
      this.gauges.set([name, ...shown].join(" "), value);
    };
    return { ...noMetrics, gauge };
  }

  #side(cluster: TestCluster): Side {
    const { clock, lines } = this;
    const tracker = new StreamTracker(() => clock.wallMs());
    const context = { ...testContext(cluster.store, cluster.consensus), clock, metrics: this.#metrics };
    return { cluster, tracker, work: peeringWork(context, { log: silentLog, lines, tracker }) };
  }
}

/** Gives a cluster its own history ID, and the dialing side of the peering. */
async function establish(west: Side, addresses: readonly string[]): Promise<void> {
  const context = testContext(west.cluster.store, west.cluster.consensus);
  await ensureHistoryId({ ...context, uuid: () => crypto.randomUUID() }, { isRestored: true });
  const State = peeringState.establishing;
  const ofWest = Peering.make({
    ID: "id-at-west",
    Name: "east",
    PeerID: "id-at-east",
    State,
    PeerServerAddresses: addresses,
  });
  const Establish = { ActiveStreamSecret: secret };
  await write(west, ofWest, SecretsWriteRequest.make({ PeerID: ofWest.ID, Establish }));
}

export async function write(
  { cluster }: Side,
  row: Peering,
  SecretsRequest: SecretsWriteRequest | null = null,
): Promise<void> {
  const request = PeeringWriteRequest.make({ Peering: row, SecretsRequest });
  expect(await propose(cluster.consensus, peeringWrite, request)).toBeUndefined();
}

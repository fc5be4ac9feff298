import { expect, test } from "bun:test";
import { ManualClock, settled } from "../../lib/testing/manual-clock.ts";
import { hostPort } from "../../lib/net.ts";
import { pause } from "../../lib/async/pause.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import type { GrpcStreamDialer, GrpcClientStream } from "../../rpc/grpc/grpc-stream.ts";
import { GrpcError } from "../../wire/grpc/grpc-error.ts";
import { ExchangeSecretRequest, ExchangeSecretResponse } from "../../wire/peering/requests.ts";
import { Peering } from "../../wire/peering/structs.ts";
import { RpcConnectionError } from "../../wire/rpc/error-text.ts";
import { structMessage } from "../../wire/protobuf/struct-message.ts";
import { GrpcPeerDialer } from "./dialer.ts";

const request = structMessage(ExchangeSecretRequest);
const response = structMessage(ExchangeSecretResponse);
const [one, two, gateway] = ["10.0.0.1:8503", "10.0.0.2:8503", "10.0.0.9:8443"] as const;
const peering = Peering.make({ PeerID: "id", PeerServerAddresses: [one, two] });

type Answer = (secret: string) => string;
const fails =
  (error: Error): Answer =>
  () => {
    throw error;
  };

/** Runs an exchange against fake servers while advancing the clock. */
async function exchange(
  responses: Readonly<Record<string, Answer | "frozen">>,
  gateways: readonly string[] = [],
): Promise<{ readonly dialed: readonly string[]; readonly outcome: () => unknown }> {
  const clock = new ManualClock();
  const dialed: string[] = [];
  const open: GrpcStreamDialer["open"] = async ({ address }) => {
    const to = hostPort(address);
    dialed.push(to);
    const reply = responses[to];
    if (reply === undefined) throw new Error("nobody is there");
    if (reply === "frozen") return new Promise<never>(() => undefined);
    let sent = new Uint8Array();
    return {
      messages: async function* () {
        const { PeerID, EstablishmentSecret } = request.decode(sent);
        expect(PeerID).toBe("id");
        yield response.encode({ StreamSecret: reply(EstablishmentSecret) });
      },
      send: async (message) => void (sent = Uint8Array.from(message)),
      finish: () => undefined,
      close: () => undefined,
    };
  };
  const dialer = new GrpcPeerDialer({ lines: { open }, clock, gateways: () => gateways });
  let secret: unknown;
  const pending = rejection(dialer.exchangeSecret(peering, "token").then((given) => (secret = given)));
  for (let turn = 0; turn < 80; turn += 1) {
    clock.advance(100);
    await settled();
  }
  return { dialed, outcome: secret === undefined ? await pending : () => secret };
}

test("the first server that responds provides the secret", async () => {
  const { dialed, outcome } = await exchange({ [two]: (secret) => `for ${secret}` });
  expect(dialed).toEqual([one, two]);
  expect(outcome()).toBe("for token");
});

test("a frozen server does not hold up the next", async () => {
  const { outcome } = await exchange({ [one]: "frozen", [two]: () => "secret" });
  expect(outcome()).toBe("secret");
});

test("an invalid token is not retried at other addresses", async () => {
  const { dialed, outcome } = await exchange({
    [one]: fails(new GrpcError("permissionDenied", "invalid secret")),
  });
  expect(dialed).toEqual([one]);
  expect(outcome).toThrow("a new peering token must be generated: invalid secret");
});

test("on failure, the error of each address is reported", async () => {
  const { dialed, outcome } = await exchange({
    [two]: fails(new GrpcError("unavailable", `${two}: no leader`)),
  });
  expect(dialed.length).toBeGreaterThan(4);
  expect(outcome).toThrow(
    `failed to exchange the peering secret: ${one}: nobody is there; ${two}: no leader`,
  );
});

test("gateways get time to learn the route and are tried first", async () => {
  const { dialed, outcome } = await exchange({ [one]: () => "secret" }, [gateway]);
  expect(dialed.at(-1)).toBe(one);
  expect(new Set(dialed.slice(0, -1))).toEqual(new Set([gateway]));
  expect(outcome()).toBe("secret");
  expect((await exchange({ [gateway]: () => "secret" }, [gateway])).dialed).toEqual([gateway]);
});

test("the last attempt gets the full timeout, since the secret is single-use", async () => {
  const clock = new ManualClock();
  const startMs = clock.monotonicMs();
  let isClosed = false;
  const line: GrpcClientStream = {
    send: () => Promise.resolve(),
    finish: () => undefined,
    async *messages() {
      await pause(clock, 500);
      if (!isClosed) yield structMessage(ExchangeSecretResponse).encode({ StreamSecret: "s" });
    },
    close: () => {
      isClosed = true;
    },
  };
  const open = (): Promise<GrpcClientStream> =>
    clock.monotonicMs() - startMs < 2_800
      ? Promise.reject(new RpcConnectionError("connection refused", { mayHaveArrived: false }))
      : Promise.resolve(line);
  const dialer = new GrpcPeerDialer({ lines: { open }, clock, gateways: () => [] });
  const secret = dialer.exchangeSecret(Peering.make({ PeerServerAddresses: [one] }), "e");
  await clock.pass(4_000);
  expect(await secret).toBe("s");
});

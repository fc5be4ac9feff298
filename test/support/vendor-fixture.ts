/** In-memory host for the Vault and AWS providers. It reaches only the mocks that a test registers. */
import { FileError } from "../../src/lib/errors/file-error.ts";
import { silentLog, type Log } from "../../src/lib/log.ts";
import { ManualClock, settled } from "../../src/lib/testing/manual-clock.ts";
import { NetworkError } from "../../src/lib/errors/network-error.ts";
import { seededRng } from "../../src/lib/rng.ts";
import type { VendorCall } from "../../src/ports/vendor-host.ts";
import type {
  OutsideConnection,
  ExternalHost,
  ExternalProviderDeps,
} from "../../src/server/authority/external.ts";
import { replyText, parseMockRequest, type MockHandler } from "./mocks/mock-ca.ts";

/** Longer than any backoff or poll, and shorter than the leases in tests. */
const shortWaitMs = 20_000;

export class VendorFixture implements ExternalProviderDeps {
  readonly clock: ManualClock = new ManualClock(Date.now());
  readonly rng: ExternalProviderDeps["rng"] = seededRng(1);
  readonly env: Record<string, string> = {};
  readonly files: Record<string, string> = {};
  /** Mock servers by origin. */
  readonly services: Map<string, MockHandler> = new Map();
  readonly calls: (VendorCall & {
    readonly atMs: number;
    readonly connection: Partial<OutsideConnection>;
  })[] = [];
  /** Messages of warnings and errors. */
  readonly complaints: string[] = [];
  readonly log: Log = {
    ...silentLog,
    warn: (message) => void this.complaints.push(message),
    error: (message) => void this.complaints.push(message),
  };
  readonly uuid = (): string => crypto.randomUUID();

  readonly host: ExternalHost = {
    environment: (name) => this.env[name] ?? "",
    readFile: async (path) => {
      const text = this.files[path];
      if (text === undefined) throw new FileError(`open ${path}: no such file or directory`);
      return text;
    },
    run: ({ argv }) => Promise.reject(new FileError(`exec: ${argv[0]}: not found`)),
    http: async (call, connection = {}) => {
      this.calls.push({ ...call, connection, atMs: this.clock.monotonicMs() });
      const { origin, pathname, search } = new URL(call.url);
      const service = this.services.get(origin);
      if (service === undefined)
        throw new NetworkError(`no response from ${origin}`, {
          errno: "",
          address: undefined,
          cause: undefined,
        });
      const reply = await service(parseMockRequest({ ...call, path: pathname + search }));
      return { status: reply.status, headers: reply.headers ?? {}, body: replyText(reply) };
    },
  };

  /** Advances the clock through the short waits of `work` until it settles. */
  async finish<Value>(work: Promise<Value>): Promise<Value> {
    const state = { isSettled: false };
    void Promise.allSettled([work]).then(() => (state.isSettled = true));
    for (await settled(); !state.isSettled; await settled()) {
      const waitMs = this.clock.nextMs - this.clock.monotonicMs();
      if (waitMs <= shortWaitMs) this.clock.advance(waitMs);
    }
    return work;
  }
}

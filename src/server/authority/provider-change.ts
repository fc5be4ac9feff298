/** Cleans up after a change of the CA's configuration, according to its outcome. */
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import type { CaConfiguration } from "../../wire/structs/connect-ca.ts";
import type { CaStore } from "./ca-store.ts";
import type { ActiveConfig, CaProvider } from "./provider.ts";

export class ProviderChange {
  readonly #deps: { readonly log: Log; readonly caStore: CaStore };
  readonly #current: CaConfiguration;
  /** The configuration to open the new provider with. */
  readonly config: CaConfiguration;

  constructor(
    deps: { readonly log: Log; readonly caStore: CaStore },
    current: CaConfiguration,
    wanted: CaConfiguration,
  ) {
    this.#deps = deps;
    this.#current = current;
    const State = wanted.Provider === current.Provider ? current.State : null;
    this.config = { ...wanted, ClusterID: current.ClusterID, State };
  }

  /** Awaits `work`, which ends by storing the configuration, and abandons the new provider if it fails. */
  async attempt<Value>(provider: CaProvider, work: Promise<Value>): Promise<Value> {
    try {
      return await work;
    } catch (error) {
      // An earlier attempt, whose outcome was unknown, may have been committed meanwhile.
      const { caStore } = this.#deps;
      const isUnknown = caStore.isInDoubt || caStore.config()?.ModifyIndex !== this.#current.ModifyIndex;
      await this.#orWarn(provider.abandon(isUnknown ? undefined : this.#describe(this.#current)));
      provider.stop();
      throw error;
    }
  }

  /** Cleans up the former provider, once the change is committed. */
  async retire(former: CaProvider | undefined, { state }: CaProvider): Promise<void> {
    await this.#orWarn(former?.cleanup(this.#describe({ ...this.config, State: state })));
  }

  #describe({ Config, State }: CaConfiguration): ActiveConfig {
    return { isOther: this.config.Provider !== this.#current.Provider, settings: Config ?? {}, state: State };
  }

  /** A failed cleanup must not change the reported outcome. */
  async #orWarn(cleanup: Promise<void> | undefined): Promise<void> {
    try {
      await cleanup;
    } catch (error) {
      this.#deps.log.warn("failed to clean up old provider", { error: messageOf(error) });
    }
  }
}

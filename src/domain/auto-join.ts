/** Names of cloud auto-join. */

/** Consul's providers that Proconsul does not support. */
export const unsupportedProviders: readonly string[] = ["hcp", "mdns", "packet", "triton"];

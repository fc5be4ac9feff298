/** A host without any interface. */
import type { HostNetwork } from "../address/host-network.ts";

export const noNetwork: HostNetwork = { interfaces: () => [], defaultInterface: () => undefined };

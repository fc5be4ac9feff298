import type { Instance } from "../../../client/catalog/rows.ts";
import { endpointsOf } from "../../data/sources/mesh-endpoints.ts";
import { usePeer } from "../ui.ts";
import { useLive } from "./use-live.ts";

/** Returns none for an imported service, whose sidecars the peer does not share. */
export function useMeshEndpoints(service: string): readonly Instance[] {
  const endpoints = useLive(endpointsOf(service)).value.value ?? [];
  return usePeer() === "" ? endpoints : [];
}

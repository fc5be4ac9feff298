import type { Dispatch, StateUpdater } from "preact/hooks";
import type { TimeSeries } from "../../../client/agent/metrics-history.ts";
import { agentMetricsStream } from "../../../client/agent/metrics.ts";
import { withInterval } from "../../model/charts/metric-points.ts";
import { useStream } from "../../parts/hooks/use-stream.ts";
import { useUi } from "../../parts/ui.ts";

/** Builds the hour from the metrics stream while it is mounted. Only a Consul agent needs it. */
export function Collector({
  setHour,
}: {
  readonly setHour: Dispatch<StateUpdater<TimeSeries | undefined>>;
}): null {
  const { live } = useUi();
  useStream("metrics", async (signal) => {
    for await (const metrics of agentMetricsStream(live.agent, signal)) {
      setHour((known) => withInterval(known, metrics));
    }
  });
  return null;
}

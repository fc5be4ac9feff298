/** Failing and terminated peerings, for the overview. */
import type { JSX } from "preact";
import { peerings } from "../../data/sources/peers.ts";
import { Age } from "../../parts/age.tsx";
import { StatusBadge } from "../../parts/status-badge.tsx";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { messages } from "../../text/language.ts";
import { useIsOwnDatacenter } from "../../parts/hooks/use-target.ts";

const text = messages({
  en: { peerings: "Cluster peering", broken: "failing", ended: "terminated", lastSeen: "last heartbeat" },
  zh: { peerings: "集群对等连接", broken: "故障", ended: "已终止", lastSeen: "上次心跳" },
});

/** Renders nothing if all peerings are healthy, or none are visible. */
export function FailingPeerings(): JSX.Element | null {
  const words = useText(text);
  const { router } = useUi();
  const rows = useLive(peerings).value.value ?? [];
  const broken = rows.filter(({ State }) => State === "FAILING" || State === "TERMINATED");
  // The list is always that of the serving agent's datacenter.
  if (!useIsOwnDatacenter() || broken.length === 0) return null;

  return (
    <section class="reasons" aria-labelledby="broken-links">
      <h2 id="broken-links">{words.peerings}</h2>
      <ul class="faults">
        {broken.map(({ ID, Name, State, StreamStatus: { LastHeartbeat } }) => (
          <li key={ID} class="fault">
            <a href={router.href({ page: "peer", peer: Name })}>{Name}</a>
            {State === "FAILING" ? (
              <StatusBadge state="critical" label={words.broken} />
            ) : (
              <StatusBadge state="unreachable" label={words.ended} />
            )}
            {LastHeartbeat === undefined ? null : (
              <span class="quiet">
                {words.lastSeen} <Age at={LastHeartbeat} />
              </span>
            )}
          </li>
        ))}
      </ul>
    </section>
  );
}

/** Confirms the deregistration or the force leave of a node. */
import type { JSX } from "preact";
import type { NodeInfo } from "../../../client/catalog/rows.ts";
import { managedMetaOfNode } from "../../model/health/removal.ts";
import { ManagedWarning } from "../../parts/external-source.tsx";
import { OnlyOnNodeWarning } from "../../parts/health/last-instance.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import { messages, plural } from "../../text/language.ts";
import { forceLeave, nodeRemoval } from "../../writers/nodes.ts";
import { WriteDialog } from "../../writes/write-dialog.tsx";

const text = messages({
  en: {
    deregisterTitle: (node: string) => `Deregister ${node}?`,
    deregisterAct: "Deregister",
    deregisterWhy: (services: number, checks: number) =>
      `The node, its ${plural(services, "service instance", "service instances")} and ${plural(checks, "check", "checks")} will be removed from the catalog, and its sessions end. It has no agent, so it returns only if it is registered again.`,
    deregisterDone: (node: string) => `Deregistered ${node}.`,
    forceLeaveTitle: (node: string) => `Remove ${node} from the cluster?`,
    forceLeaveAct: "Force leave",
    forceLeaveWhy:
      "This node is unreachable. It will be marked as left, and its services and checks will be deregistered. If its agent is still running and can reach the cluster, it rejoins automatically.",
    forceLeaveDone: (node: string) => `Force leave requested for ${node}.`,
    allNamespaces:
      "This also removes its services in all other namespaces, and those that your token cannot read.",
  },
  zh: {
    deregisterTitle: (node: string) => `注销 ${node}？`,
    deregisterAct: "注销",
    deregisterWhy: (services: number, checks: number) =>
      `此节点及其 ${services} 个服务实例和 ${checks} 项检查将从目录中移除，其会话将结束。它没有 Agent，只有重新注册才会再次出现。`,
    deregisterDone: (node: string) => `已注销 ${node}。`,
    forceLeaveTitle: (node: string) => `将 ${node} 从集群中移除？`,
    forceLeaveAct: "强制离开",
    forceLeaveWhy:
      "此节点不可达。它将被标记为已离开，其服务和检查会被注销。如果其 Agent 仍在运行并能连接集群，会自动重新加入。",
    forceLeaveDone: (node: string) => `已请求 ${node} 强制离开。`,
    allNamespaces: "它在其他所有命名空间中的服务，以及当前令牌无权读取的服务，也会被移除。",
  },
});

export function RemovalDialog({
  node,
  action,
}: {
  readonly node: NodeInfo;
  readonly action: "deregister" | "forceLeave";
}): JSX.Element {
  const words = useText(text);
  const { router } = useUi();
  const isDeregistration = action === "deregister";

  return (
    <WriteDialog
      writer={isDeregistration ? nodeRemoval : forceLeave}
      targets={[node]}
      input={undefined}
      title={words[`${action}Title`](node.Node)}
      act={words[`${action}Act`]}
      isDangerous
      success={() => words[`${action}Done`](node.Node)}
      onDone={() => {
        if (isDeregistration) router.go({ page: "nodes" });
      }}
    >
      <p>
        {isDeregistration
          ? words.deregisterWhy(node.Services.length, node.Checks.length)
          : words.forceLeaveWhy}
      </p>
      <p>{words.allNamespaces}</p>
      <OnlyOnNodeWarning node={node.Node} />
      <ManagedWarning meta={managedMetaOfNode(node)} />
    </WriteDialog>
  );
}

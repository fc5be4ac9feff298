import { messages } from "../../text/language.ts";

/** Messages shared by the list and the detail page. */
export const text = messages({
  en: {
    peerings: "Cluster peering",
    name: "Name",
    state: "Status",
    lastSeen: "Last contact",
    datacenter: "Datacenter",
    services: "Services",
    serviceCounts: (imported: string, exported: string) => `${imported} imported, ${exported} exported`,
    imported: "Imported services",
    exported: "Exported services",
    PENDING: "pending",
    REFUSED: "token not accepted",
    ESTABLISHING: "establishing",
    ACTIVE: "active",
    FAILING: "failing",
    DELETING: "deleting",
    TERMINATED: "terminated",
    UNDEFINED: "unknown",
  },
  zh: {
    peerings: "集群对等连接",
    name: "名称",
    state: "状态",
    lastSeen: "上次联系",
    datacenter: "数据中心",
    services: "服务",
    serviceCounts: (imported: string, exported: string) => `导入 ${imported} 个，导出 ${exported} 个`,
    imported: "导入的服务",
    exported: "导出的服务",
    PENDING: "等待中",
    REFUSED: "令牌未被接受",
    ESTABLISHING: "建立中",
    ACTIVE: "已连接",
    FAILING: "故障",
    DELETING: "删除中",
    TERMINATED: "已终止",
    UNDEFINED: "未知",
  },
});

/** Messages of the list. */
export const listText = messages({
  en: {
    make: "Generate token",
    take: "Establish peering",
    hint: "name, service:db, state:failing",
    remoteDatacenter: (datacenter: string) =>
      `To see or change the peerings of ${datacenter}, open the UI of an agent there.`,
    showOwn: (datacenter: string) => `Show the peerings of ${datacenter}`,
    none: "No peerings.",
    noneWhy:
      "Cluster peering shares selected services between independent clusters. Generate a token in one cluster, then establish the peering in the other.",
  },
  zh: {
    make: "生成令牌",
    take: "建立对等连接",
    hint: "名称、service:db、state:failing",
    remoteDatacenter: (datacenter: string) =>
      `要查看或修改 ${datacenter} 的对等连接，请打开该数据中心内某个 Agent 的界面。`,
    showOwn: (datacenter: string) => `查看 ${datacenter} 的对等连接`,
    none: "没有对等连接。",
    noneWhy: "集群对等连接在独立的集群之间共享指定的服务。先在一个集群生成令牌，再在另一个集群建立连接。",
  },
});

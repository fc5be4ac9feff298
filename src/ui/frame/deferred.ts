/** Parts of the frame that every page loads after its first render. One entry module saves a request. */
import { watchMenus } from "./watch-menus.ts";

export { ClusterBanner } from "./cluster-banner.tsx";
export { DatacenterList } from "./datacenter-list.tsx";
export { DisconnectedBanner } from "./disconnected-banner.tsx";
export { IncompleteBanner } from "./incomplete-banner.tsx";
export { NamespaceMenu } from "./namespace-menu.tsx";
export { NoticeList } from "./notice-list.tsx";
export { Settings } from "./settings.tsx";

// The contents of the menus arrive with this module.
watchMenus(document);

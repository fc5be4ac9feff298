import { messages } from "../../text/language.ts";

export const text = messages({
  en: {
    save: "Save",
    create: "Create",
    saved: "Saved.",
    lacks: (right: string) => `This token lacks ${right}.`,
    outdated: "Someone else changed this while you were editing.",
    takeTheirs: "Discard mine",
    outdatedSave: "Not saved: someone else changed this. Save again to overwrite their changes.",
    delete: "Delete…",
    deleteAct: "Delete",
    deleted: (name: string) => `Deleted ${name}.`,
    deleteTitle: (name: string) => `Delete ${name}?`,
    reviewTitle: "Apply these changes?",
    reviewAct: "Apply",
  },
  zh: {
    save: "保存",
    create: "创建",
    saved: "已保存。",
    lacks: (right: string) => `此令牌缺少 ${right} 权限。`,
    outdated: "其他人已修改了此内容。",
    takeTheirs: "放弃我的修改",
    outdatedSave: "未保存：其他人已修改了此内容。再次保存将替换对方的版本。",
    delete: "删除…",
    deleteAct: "删除",
    deleted: (name: string) => `${name} 已删除。`,
    deleteTitle: (name: string) => `删除 ${name}？`,
    reviewTitle: "应用这些修改？",
    reviewAct: "应用",
  },
});

import { messages } from "../text/language.ts";

export const text = messages({
  en: {
    save: "Save",
    create: "Create",
    saved: (name: string) => `Saved ${name}.`,
    theirs: "Someone else changed this while you were editing:",
    discardMine: "Discard mine",
    keepMine: "Keep mine",
    conflict: "Not saved: someone else changed this. Review their change first.",
    reviewTitle: "Apply these changes?",
    reviewAct: "Apply",
  },
  zh: {
    save: "保存",
    create: "创建",
    saved: (name: string) => `已保存 ${name}。`,
    theirs: "在您编辑期间，其他人做了以下修改：",
    discardMine: "放弃我的修改",
    keepMine: "保留我的修改",
    conflict: "未保存：其他人已修改了此内容。请先查看对方的修改。",
    reviewTitle: "应用这些修改？",
    reviewAct: "应用",
  },
});

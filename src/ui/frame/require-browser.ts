/** Stops the page with a message in a browser that is too old. Must be imported first. */

// Each of these browsers gained this method last among the built-ins in use.
if (!("getOrInsertComputed" in Map.prototype)) {
  const oldest = "Chrome/Edge 145, Firefox 144, Safari 26.2";
  // In both languages, since the settings have not loaded.
  document.body.innerText = `This browser is too old. Use at least: ${oldest}\n\n浏览器版本过旧。最低要求：${oldest}`;
  throw new Error("unsupported browser");
}

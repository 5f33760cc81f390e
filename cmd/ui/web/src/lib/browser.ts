import { Store } from "./store";

export const tabVisible = new Store(!document.hidden);
document.addEventListener("visibilitychange", () => tabVisible.set(!document.hidden));

export async function copyText(text: string) {
  if (navigator.clipboard) return navigator.clipboard.writeText(text);
  // Pages without HTTPS have no Clipboard API.
  const fill = (event: ClipboardEvent) => {
    event.clipboardData?.setData("text/plain", text);
    event.preventDefault();
  };
  document.addEventListener("copy", fill, { once: true });
  document.execCommand("copy");
}

export function downloadUrl(name: string, href: string) {
  Object.assign(document.createElement("a"), { href, download: name }).click();
}

export function download(name: string, contents: BlobPart) {
  const url = URL.createObjectURL(new Blob([contents], { type: "application/octet-stream" }));
  downloadUrl(name, url);
  URL.revokeObjectURL(url);
}

// The page's addresses: #/?search=web&tag=prod and #/vms/NAME/TAB, each with an optional minion.

import { useLayoutEffect, useState } from "preact/hooks";

export function useCockpitEvent(type: string): void {
  const [, setCount] = useState(0);
  useLayoutEffect(() => {
    const render = () => setCount((count) => count + 1);
    cockpit.addEventListener(type, render);
    return () => cockpit.removeEventListener(type, render);
  }, [type]);
}

export function option(name: string): string {
  return String(cockpit.location.options[name] ?? "");
}

/** Keeps the chosen cluster, and leaves out empty options. */
function inCluster(options: Record<string, string>): Record<string, string> {
  const all = Object.entries({ minion: option("minion"), ...options });
  return Object.fromEntries(all.filter(([, value]) => value));
}

export function href(path: string[], options: Record<string, string> = {}): string {
  return `#${cockpit.location.encode(path, inCluster(options))}`;
}

export function replaceOptions(options: Record<string, string>): void {
  cockpit.location.replace(cockpit.location.path, inCluster(options));
}

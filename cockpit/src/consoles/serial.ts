// A VM's serial console: `kvmha console VM` on a terminal. The command reconnects by itself.

import { FitAddon } from "@xterm/addon-fit";
import { Terminal } from "@xterm/xterm";
import { spawn } from "../command";
import type { Connect } from "./connection";

export const connect: Connect = (element, words, onStatus) => {
  const terminal = new Terminal({
    fontFamily: "monospace",
    fontSize: 14,
    scrollback: 5000,
    // A guest must not put links on the page.
    linkHandler: { activate: () => {} },
  });
  const fit = new FitAddon();
  terminal.loadAddon(fit);
  terminal.open(element);
  fit.fit();

  let hasOutput = false;
  const process = spawn(
    words,
    (data) => {
      if (!hasOutput) onStatus({ state: "connected" });
      hasOutput = true;
      terminal.write(data);
    },
    // On a terminal, the command has printed its reason.
    ({ status, reason }) => onStatus({ state: "closed", reason: status === null ? reason : "" }),
    { rows: terminal.rows, cols: terminal.cols },
  );
  terminal.onData(process.send);
  terminal.onResize(({ rows, cols }) => process.resize(rows, cols));
  const observer = new ResizeObserver(() => fit.fit());
  observer.observe(element);
  terminal.focus();
  return {
    close() {
      observer.disconnect();
      process.stop();
      terminal.dispose();
    },
    focus: () => terminal.focus(),
  };
};

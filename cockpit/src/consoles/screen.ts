// A VM's screen: noVNC on the standard input and output of `kvmha console VM --vnc -`.

import RFB from "@novnc/novnc";
import { type Exit, type Process, spawn } from "../command";
import type { Connect } from "./connection";

/** The exit status if the VM has moved, or is not running yet. */
const TRY_AGAIN = 75;
const FIRST_PAUSE = 250;
const LONGEST_PAUSE = 4000;

/** noVNC takes this for a WebSocket, and checks that each member exists. */
class Socket {
  binaryType = "arraybuffer";
  protocol = "";
  readyState: number = WebSocket.OPEN;
  onopen = null;
  onerror = null;
  onmessage: ((event: { data: Uint8Array }) => void) | null = null;
  onclose: ((event: object) => void) | null = null;
  private readonly process: Process;

  /** `onEnd` gets no exit if noVNC has closed the connection. */
  constructor(
    words: string[],
    private readonly onEnd: (exit?: Exit) => void,
  ) {
    const onData = (data: Uint8Array) => this.onmessage?.({ data });
    this.process = spawn(words, onData, (exit) => this.end(exit));
  }

  send(data: Uint8Array): void {
    this.process.send(data);
  }

  close(): void {
    this.process.stop();
    this.end();
  }

  private end(exit?: Exit): void {
    this.readyState = WebSocket.CLOSED;
    // As with a WebSocket, the event comes after `close` has returned.
    queueMicrotask(() => {
      this.onclose?.({});
      this.onEnd(exit);
    });
  }
}

export const connect: Connect = (element, words, onStatus) => {
  let rfb: RFB | undefined;
  let timer: number | undefined;
  let pause = FIRST_PAUSE;
  let isClosed = false;
  let takesFocus = true;

  const onEnd = (exit?: Exit) => {
    rfb = undefined;
    if (isClosed) return;
    if (exit?.status === TRY_AGAIN) {
      onStatus({ state: "connecting", reason: exit.reason });
      timer = setTimeout(open, pause);
      pause = Math.min(2 * pause, LONGEST_PAUSE);
    } else if (exit) {
      onStatus({ state: "closed", reason: exit.status === 0 ? "" : exit.reason });
    } else {
      onStatus({ state: "closed", reason: "The VNC viewer cannot read this screen." });
    }
  };
  const open = () => {
    rfb = new RFB(element, new Socket([...words, "--vnc", "-"], onEnd));
    rfb.background = "black";
    rfb.scaleViewport = true;
    rfb.addEventListener("connect", () => {
      pause = FIRST_PAUSE;
      onStatus({ state: "connected" });
      // After a reconnection, the keyboard returns to the guest unless it is in use elsewhere.
      if (takesFocus || document.activeElement === document.body) rfb?.focus();
      takesFocus = false;
    });
  };
  open();
  return {
    close() {
      isClosed = true;
      clearTimeout(timer);
      rfb?.disconnect();
    },
    focus: () => rfb?.focus(),
    sendCtrlAltDel: () => rfb?.sendCtrlAltDel(),
  };
};
